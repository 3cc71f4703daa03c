// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/applied_entry.hpp"
#include "storage/cluster/rules/role_rules.hpp"

#include <map>
#include <set>
#include <string>

namespace agora::simulation {

/// Checks quota, reservations, volumes and maintenance after each log entry.
class sharing_checker {
public:
  /// @returns the violation; empty if there is none.
  std::string check(const cluster_state& state, const cluster::Entry& entry,
                    const applied_entry& applied);

  /// Offer operations that were applied.
  uint64_t operations() const {
    return operations_;
  }

private:
  std::string check_agent(const agent_record& agent);
  std::string check_limits(const cluster_state& state,
                           const cluster::Entry& entry,
                           const applied_entry& applied);

  std::map<agent_id, resources> configured_;
  role_consumptions consumed_;
  /// Agents that are unreachable, so that their tasks do not count.
  std::set<agent_id> uncounted_;
  /// Until then, offers from before an agent's return may be accepted.
  int64_t exempt_until_ns_ = 0;
  uint64_t operations_ = 0;
};

} // namespace agora::simulation
