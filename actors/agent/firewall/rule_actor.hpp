// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/rule_effects.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/fwd.hpp>

#include <functional>

namespace agora::firewall {

/// Stores the addresses of `hosts` in `state`. A name without one keeps its
/// last addresses: a resolver that fails must not shut the balancers out.
/// @returns those names.
std::vector<std::string> resolve_machines(
  const network::Machines& hosts, network::RuleState& state,
  const std::function<std::vector<std::string>(const std::string&)>& resolve);

/// Changes are carried out in the order of their arrival.
struct rule_edit {
  /// Returns whether it has changed the state. May be empty.
  std::function<bool(network::RuleState&)> change = {};
  /// Called once this edit and all earlier ones are in force, or have failed or
  /// timed out. May be empty.
  std::function<void(const status&)> done = {};
  /// Without a change, `done` is called at once, and with success.
  bool awaits_only_change = false;
};

/// The cluster's machines, by name or address.
struct machine_list {
  network::Machines hosts;
};

/// What the last round has left.
struct rule_snapshot {
  network::RuleState state;
  rule_outcome outcome = {};
  /// Machines have been named, and their lookup has not ended.
  bool awaits_machines = false;
};

/// Spawns the actor "rule keeper", which takes a rule_edit or a machine_list.
/// It does nothing before the first change. After an exit message, it still
/// carries out the changes that it has.
/// @param publish Gets each new snapshot, in the actor.
caf::actor spawn_rule_actor(caf::actor_system& system, network::RuleState state,
                            std::shared_ptr<rule_effects> effects,
                            std::function<void(rule_snapshot)> publish);

} // namespace agora::firewall

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::firewall::rule_edit)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::firewall::machine_list)
