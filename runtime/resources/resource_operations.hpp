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

/// Reads an operation on reservations or persistent volumes.
/// Fails with invalid_resources or invalid_argument if it is wrong in itself.
result<conversion> conversion_of(const v1::Offer::Operation& operation);

/// Whether it is a RETAIN or a RESTORE.
inline bool moves_volumes(const v1::Offer::Operation& operation) {
  return operation.type() == v1::Offer::Operation::RETAIN
         || operation.type() == v1::Offer::Operation::RESTORE;
}

/// A RESERVE, UNRESERVE, CREATE, DESTROY, RETAIN or RESTORE of `what`.
v1::Offer::Operation make_operation(v1::Offer::Operation::Type type,
                                    const resources& what);

} // namespace agora
