// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/resource_operations.hpp"
#include "storage/cluster/cluster_state.hpp"

#include <utility>
#include <vector>

namespace agora {

/// Tries operations on an agent, one after the other, without changing its
/// record. The leader and the applier both use it.
class agent_conversion {
public:
  agent_conversion(const agent_record& agent, const cluster_limits& limits);

  /// Fails, and changes nothing, if the agent lacks what the step consumes or
  /// that is in use (errc::invalid_resources, errc::conflict), a volume's id is
  /// taken (errc::already_exists), or there would be too many parts
  /// (errc::limit_reached).
  status apply(const conversion& step);

  /// The same for the step of a GROW_VOLUME, whose volume may be in use.
  status grow(const conversion& step);

  /// Each volume that grow() has changed, before and after.
  const std::vector<conversion>& grown() const {
    return grown_;
  }

  const resources& total() const {
    return total_;
  }

  /// The volumes that the steps have destroyed.
  const std::vector<resource_tag>& destroyed() const {
    return destroyed_;
  }

private:
  status convert(const conversion& step);
  status check_unused(const resources& consumed) const;
  status check_volume_id(const resource_tag& created,
                         const resources& total) const;

  const agent_record& agent_;
  const cluster_limits& limits_;
  resources total_;
  /// Of total_ on the wire.
  size_t bytes_;
  resources held_;
  std::vector<resource_tag> destroyed_;
  std::vector<conversion> grown_;
};

/// The agent, unless it is unknown (errc::not_found) or gone (errc::conflict).
result<const agent_record*> find_present_agent(const cluster_state& state,
                                               const v1::AgentID& id);

/// What an operator's operations make of an agent. Fails as
/// agent_conversion::apply, and with errc::limit_reached if a role would exceed
/// its limit.
result<agent_conversion>
plan_resource_change(const cluster_state& state,
                     const session::ChangeResources& change);

/// Whether a framework can record one more operation under `id`.
/// @param pending How many it has proposed besides.
status check_operation_id(const cluster_state& state,
                          const framework_record& framework,
                          const std::string& id, size_t pending);

status check_maintenance(const cluster_state& state,
                         const session::SetMaintenance& change);

} // namespace agora
