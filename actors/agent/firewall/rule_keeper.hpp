// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/rule_actor.hpp"

#include <caf/actor.hpp>

#include <atomic>
#include <mutex>

namespace agora::firewall {

/// What a stored state is worth to an agent that starts.
/// @param boot Empty if it is unknown.
network::RuleState resume_state(network::RuleState stored,
                                const std::string& boot);

/// The one owner of an agent's rules for the bridge, for host ports and in the
/// machine's firewall. It passes each change to its actor, which also restores
/// what others remove. Thread-safe.
class rule_keeper : public std::enable_shared_from_this<rule_keeper> {
public:
  /// It changes nothing yet, since `agorad check` runs beside a live agent.
  rule_keeper(rule_settings settings, std::filesystem::path file);

  /// Before any change. The actor keeps this object until `stop_actor`.
  void spawn_actor(caf::actor_system& system);

  /// Earlier changes are still carried out.
  void stop_actor();

  /// For an agent that is up.
  void start();

  /// Closes `assigned` as the scope says, and opens the container's `others`.
  void hold_ports(const std::string& container,
                  const std::set<uint32_t>& assigned, const ranges& others);
  void release_ports(const std::string& container);

  /// Calls `done`, in the actor, once the ports of all earlier `hold_ports` are
  /// closed.
  void after_held_ports(std::function<void(const status&)> done);

  bool guards_ports() const {
    return settings_.scope != port_scope::open;
  }

  bool wants_machines() const {
    return settings_.scope == port_scope::cluster;
  }

  void set_machines(const network::Machines& machines);

  /// The cluster network has loaded one transaction.
  /// @param before The rules_generation() before it.
  void note_network_change(std::optional<uint32_t> before);

  doctor::Firewall report() const;
  std::map<std::string, double> metrics() const;

  // -- these block ------------------------------------------------------------

  /// Whether a guest may have an address. If not, CNI's plugins must make its
  /// rules, which do not come back after a flush.
  bool takes_guests(bool maps_udp);

  /// Returns once its rules are in force. `remove_guest` is due either way.
  status add_guest(const std::string& owner,
                   const network::RuleState::Guest& guest);
  void remove_guest(const std::string& owner);

  /// @param network Unset if the agent is not on the cluster network.
  void set_network(const std::optional<network::RuleState::Network>& network);

private:
  using state_change = decltype(rule_edit::change);

  void send_change(state_change change);
  status await_change(state_change change);
  std::vector<doctor::Firewall::Problem> problems() const;

  const rule_settings settings_;
  const std::filesystem::path file_;
  const std::shared_ptr<rule_effects> effects_;
  std::atomic<bool> can_load_ = false;
  caf::actor actor_;

  /// A copy for reports, so that they wait for no actor.
  mutable std::mutex mutex_;
  rule_snapshot snapshot_;
};

} // namespace agora::firewall
