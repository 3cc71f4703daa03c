// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_table.hpp"

// When the agent of a resident app is gone, the app must not start on
// empty volumes: clients would write to a database that a restore then
// replaces. Its next reservation therefore has `awaits_data`, and the agent
// refuses launches on it until a restore has filled the volumes.

namespace agora::service {

/// Names the backups of the reservation `id`, also after its app is renamed.
inline std::string lineage_of_reservation(const std::string& id) {
  return id.substr(id.rfind('-') + 1);
}

/// Whether the successor of the reservation `id` must wait. One of several
/// instances without `backup` does not: only its peers can bring its data back.
bool is_awaited_when_lost(const service_table& table, const std::string& id);

/// Leaves the wait of a reservation that ends to its successor, if it waits.
/// The caller must save or erase the reservation in the same transaction.
void hand_over_loss(service_table& table, const std::string& id);

/// Makes a new reservation wait, if it is such a successor.
void take_over_loss(service_table& table, service_entry& service,
                    ReservationRecord& record);

} // namespace agora::service
