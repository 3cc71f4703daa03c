// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/planning/cluster_access.hpp"
#include "actors/planning/volumes/target_planner.hpp"

#include "agora/planning/requests.pb.h"

// From what a user names to the master's request for a move or a restore.

namespace agora::planning {

result<session::VolumeList> list_volumes(const master_call& ask);

/// The open ones, and the last that have ended.
result<volume::TransferList> list_transfers(const master_call& ask);

/// Has the leader start or cancel transfers.
/// @returns those that it has started, or would start.
result<volume::TransferList> set_transfer(const master_call& ask,
                                          const volume::SetTransfer& change,
                                          bool dry_run);

/// Asks the master and the service schedulers for what a planner needs.
/// It asks the schedulers of `role`, and of the volumes on `agent`.
result<target_planner> load_targets(const cluster_access& cluster,
                                    const std::string& role,
                                    const std::string& agent = {});

/// The role and the persistence id of the request's `volume`.
/// Fails: errc::not_found, errc::conflict if several are meant.
result<volume::SetTransfer::Wanted> find_volume(const cluster_access& cluster,
                                                const MoveRequest& asked);

/// The transfer that this volume is in. Fails likewise.
result<cluster::Transfer> find_open_move(const cluster_access& cluster,
                                         const MoveRequest& asked);

/// The request for one transfer, to an agent that suits the apps on its
/// volumes. Fails: errc::conflict if none does.
/// @param wanted Has the role, the persistence ids, and `restores`.
/// @param to An agent as a user names it. If it is empty, the master chooses,
///        and a restore stays where it is if there is room.
result<volume::SetTransfer> plan_transfer(const cluster_access& cluster,
                                          volume::SetTransfer::Wanted wanted,
                                          const std::string& to);

/// The master's request for any kind of MoveRequest.
/// Fails as the above, and with errc::invalid_config.
result<volume::SetTransfer> plan_move(const cluster_access& cluster,
                                      const MoveRequest& asked);

} // namespace agora::planning
