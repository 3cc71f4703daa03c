// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/placement/placement_planner.hpp"

#include "agora/service/state.pb.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace agora::service {

/// Reserves what the first instance of a reservation was given, and creates its
/// volumes. `placed.given` becomes the reservation.
/// @returns the operations before the launch. The RESERVE has the instance's
/// id.
std::vector<v1::Offer::Operation> plan_new_reservation(const Spec& spec,
                                                       const v1::Offer& offer,
                                                       kit::placement& placed);

/// Returns to the volumes of the reservation `id`, creates those that were
/// added, and resizes the rest if it differs from the definition.
/// @param placed Its `given` is the reservation: as offered, and then as
/// resized.
/// @returns the operations before the launch; nothing, with the offer
/// unchanged,
///          if the new size does not fit or a volume is missing.
std::optional<std::vector<v1::Offer::Operation>>
plan_return(const Spec& spec, const std::string& id,
            const ReservationRecord& record, kit::open_offer& on,
            kit::placement& placed, std::mt19937_64& random);

/// Reserves disk for the retained volumes of the reservation `id`, and restores
/// them. plan_return adds the rest at the first launch. Empty if they do not
/// fit.
/// @param parts What the offer has of the reservation already.
std::vector<v1::Offer::Operation>
plan_volume_restore(const Spec& defined, const v1::Offer& offer,
                    const std::string& id, const ReservationRecord& record,
                    const resources& parts, kit::offer_balance& balance);

/// Has the tasks of a launch fail rather than start on new, empty volumes,
/// except for those that were added to the reservation `id`.
void require_volume_data(v1::Offer::Operation& launch, const App& app,
                         const std::string& id,
                         const ReservationRecord& record);

/// The id in the labels of a reservation that this framework made.
std::string reservation_id_of(const resource_tag& tag);

/// What the offer has of its framework's reservations, by their ids.
std::map<std::string, resources> own_reservations(const kit::open_offer& open);

/// Destroys or retains the volumes among `parts`, and unreserves all.
std::vector<v1::Offer::Operation> plan_release(const resources& parts,
                                               bool retains);

} // namespace agora::service
