// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/placement/offer_balance.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace agora::service {

/// How a resident instance gets its resources from an offer.
struct reservation_plan {
  /// With the volumes.
  allotment given;
  /// To go before the launch. The RESERVE among them has the instance's id.
  std::vector<v1::Offer::Operation> operations;
};

/// The arguments of the two planners below.
struct resident_request {
  const Spec& spec;
  const v1::Offer& offer;
  const std::string& instance_id;
  std::mt19937_64& random;
};

/// Reserves resources and creates volumes for the first instance of a
/// reservation. Nothing, with `balance` unchanged, if they do not fit.
std::optional<reservation_plan>
plan_new_reservation(const resident_request& request, offer_balance& balance);

/// Returns to the volumes of a reservation, and resizes the rest if it differs
/// from the definition. Nothing if that does not fit, or a volume is missing.
/// @param parts What the offer has of the reservation.
std::optional<reservation_plan> plan_return(const resident_request& request,
                                            const std::string& id,
                                            const ReservationRecord& record,
                                            const resources& parts,
                                            offer_balance& balance);

/// Reserves disk for the retained volumes of the reservation `id`, and restores
/// them. plan_return adds the rest at the first launch. Empty if they do not
/// fit.
/// @param parts What a failed attempt has left of the reservation: no volumes.
std::vector<v1::Offer::Operation> plan_volume_restore(const Spec& spec,
                                                      const v1::Offer& offer,
                                                      const std::string& id,
                                                      const resources& parts,
                                                      offer_balance& balance);

/// Has the tasks of a launch fail rather than start on new, empty volumes.
void require_volume_data(v1::Offer::Operation& launch);

/// The id in the labels of a reservation that this framework made.
std::string reservation_id_of(const resource_tag& tag);

/// What the offer has of its framework's reservations, by their ids.
std::map<std::string, resources> own_reservations(const v1::Offer& offer,
                                                  const offer_balance& balance);

/// Destroys or retains the volumes among `parts`, and unreserves all.
std::vector<v1::Offer::Operation> plan_release(const resources& parts,
                                               bool retains);

} // namespace agora::service
