// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/placement/placement_planner.hpp"

#include <deque>

namespace agora::kit {

inline constexpr size_t unused_offers_kept = 32;

/// Why an agent's last offer was of no use to a waiting task.
struct unused_offer {
  std::string offer_id;
  std::string agent_id;
  std::string host;
  shortages reasons;
  /// The index of the violated constraint; -1 for none.
  int constraint = -1;
  scalar_amounts offered{};
  scalar_amounts needed{};
  int64_t at = 0;
  /// See agent_needs::unmet_by().
  std::vector<std::string> unmet = {};
  /// All that it has is of roles that the task does not accept.
  bool lacks_role = false;
  /// Why its mount and path disks do not hold the volumes; empty if they do.
  std::string disks = {};
};

unused_offer make_unused_offer(const open_offer& open, const refusal& refused,
                               const placement_request& request, int64_t now);

/// Keeps one for each of the agents that were refused last.
void remember_unused(std::deque<unused_offer>& last, unused_offer unused);

/// Phrases such as "cpus: needs 4, offered 2".
/// @param constraints As users write them.
/// @param subject What has the constraints, such as "app".
std::vector<std::string>
explain_unused(const unused_offer& unused,
               const std::vector<std::string>& constraints,
               const std::string& subject, bool requires_ports);

} // namespace agora::kit
