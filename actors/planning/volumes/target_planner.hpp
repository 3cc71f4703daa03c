// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

#include "agora/session/listings.pb.h"
#include "agora/v1/offers.pb.h"
#include "agora/volume/transfers.pb.h"

namespace agora {

/// An offer with what constraints read of the agent.
v1::Offer place_of_agent(const session::AgentSummary& agent);

std::string role_of(const session::VolumeList::Volume& one);

inline const std::string& volume_id(const session::VolumeList::Volume& one) {
  return one.resource().disk().persistence().id();
}

/// Says where volumes may go, as far as their apps care. The master knows no
/// apps, and chooses among these agents by their room.
struct target_planner {
  using wanted_transfer = volume::SetTransfer::Wanted;

  /// A volume, and those on its agent that an app or a job needs together with
  /// it.
  /// @param whole_folders Keeps /shop/a and /shop/b together too, because a
  ///        project that is down has no app or job that names them.
  wanted_transfer group_of(const session::VolumeList::Volume& first,
                           bool whole_folders = false) const;

  /// Sets the targets and ports. Fails: errc::conflict if no agent will do.
  /// @param to An agent's id; empty for any.
  status narrow(wanted_transfer& wanted, const std::string& to = {}) const;

  /// The same for all volumes of apps and sites on an agent. That of a replica
  /// which fits nowhere else gets only this agent as its target, and so stays.
  status narrow_drain(const std::string& agent,
                      volume::SetTransfer& change) const;

  session::VolumeList volumes;
  session::AgentList agents;
  volume::TransferList transfers;
  /// From GET /agora/volume-users.
  json_array users;
  /// From GET /agora/job-volumes.
  json_array jobs = {};
};

} // namespace agora
