// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/testing/random_source.hpp"
#include "runtime/resources/resources.hpp"

#include "agora/v1/offers.pb.h"

#include <optional>
#include <string>
#include <vector>

namespace agora::simulation {

/// A RESERVE for `role`, or an UNRESERVE, CREATE, DESTROY, GROW_VOLUME or
/// SHRINK_VOLUME of a part of `pool`, which it changes as the operation does.
/// Nothing if the part that it chose allows none.
std::optional<v1::Offer::Operation> random_operation(random_source& random,
                                                     resources& pool,
                                                     const std::string& role);

/// The operations that undo all volumes and dynamic reservations of `total`.
std::vector<v1::Offer::Operation> undoing_operations(resources total);

} // namespace agora::simulation
