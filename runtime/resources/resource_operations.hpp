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

/// The volume `tag` with the size `size`.
resources sized_volume(const resource_tag& tag, scalar_amount size);

/// The volume in `pool` with this role and id, or else the empty tag.
resource_tag find_volume_in(const resources& pool, std::string_view role,
                            std::string_view id);

/// Grows a volume to `size`, after reserving the disk for that.
/// @param spare The unused disk that its reservation has already.
std::vector<v1::Offer::Operation> plan_volume_growth(const resource_tag& volume,
                                                     scalar_amount size,
                                                     scalar_amount spare = {});

/// The id under which a RESTORE finds the data of its volume `id`.
std::string retained_id_of(const v1::Offer::Operation& restore,
                           const std::string& id);

} // namespace agora
