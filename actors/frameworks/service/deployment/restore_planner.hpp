// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/service_change.hpp"

namespace agora::service {

/// Under which key a service without a target is, or will be, among the
/// deleted.
deleted_table::key deletion_key(const service_table& table,
                                const service_entry& service);

/// What is kept of a service when it is deleted: its last definition, and the
/// reservations that may hold data.
DeletedRecord describe_deleted(const service_table& table,
                               const service_entry& service);

/// Stores that, unless the service is a managed framework: its state and tasks
/// have ended with it.
void remember_service(service_table& table, const service_entry& service);

/// Stores the dependencies of the groups that a change deletes.
void remember_groups(service_table& table, const service_change& change,
                     timestamp version);

/// The deleted services that are `id` or lie below it, with those whose
/// deletion is still running.
std::map<deleted_table::key, DeletedRecord>
find_deleted(const service_table& table, const std::string& id);

struct restore_plan {
  /// Has no services if there is nothing to restore.
  service_change change;
  /// Of the deployment that deleted them.
  timestamp version = 0;
  /// Those that were released, by id.
  std::map<std::string, ReservationRecord> reservations;
  /// The deleted ids that other services have now.
  std::set<std::string> taken;
  /// Of a takeover: the id under which its one service was deleted.
  std::string former_id;
};

/// Brings back what one deployment has deleted of the app, pod or group `id`.
/// @param version Of that deployment; by default the last that can be undone.
restore_plan plan_restore(const service_table& table, const std::string& id,
                          std::optional<timestamp> version, findings& found);

/// Brings back the deleted app or pod `id` with its data, under the id `heir`.
/// What prevents that is an error in `found`.
restore_plan plan_takeover(const service_table& table, const std::string& id,
                           const std::string& heir,
                           std::optional<timestamp> version, findings& found);

/// Names the data that the new service `app` starts without: that of a deleted
/// one with its id, or of one with its volumes that `change` deletes.
void warn_of_retained_data(const service_table& table,
                           const service_change& change, const App& app,
                           findings& found);

} // namespace agora::service
