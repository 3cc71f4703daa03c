// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/resources.hpp"

#include "agora/v1/offers.pb.h"

namespace agora {

/// What an offer operation takes, and what it makes of it. Both are the same
/// amounts; only their tags differ.
struct conversion {
  resources consumed;
  resources converted;
};

/// Reads a RESERVE, UNRESERVE, CREATE, DESTROY, GROW_VOLUME or SHRINK_VOLUME.
/// Fails with invalid_resources or invalid_argument if it is wrong in itself.
result<conversion> conversion_of(const v1::Offer::Operation& operation);

/// A RESERVE, UNRESERVE, CREATE or DESTROY of `what`.
v1::Offer::Operation make_operation(v1::Offer::Operation::Type type,
                                    const resources& what);

} // namespace agora
