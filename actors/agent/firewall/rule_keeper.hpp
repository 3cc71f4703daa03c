// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/kernel_rules.hpp"

#include <condition_variable>
#include <filesystem>
#include <functional>
#include <mutex>
#include <thread>

namespace agora::firewall {

/// What a stored state is worth to an agent that starts.
/// @param boot Empty if it is unknown.
network::RuleState resume_state(network::RuleState stored,
                                const std::string& boot);

/// Stores the addresses of `hosts` in `state`. A name without one keeps its
/// last addresses: a resolver that fails must not shut the balancers out.
/// @returns those names.
std::vector<std::string> resolve_machines(
  const network::Machines& hosts, network::RuleState& state,
  const std::function<std::vector<std::string>(const std::string&)>& resolve);

/// The one owner of an agent's rules for the bridge, for host ports and in the
/// machine's firewall. Its thread starts once there is work, and restores what
/// others remove. Thread-safe.
class rule_keeper {
public:
  /// It changes nothing yet, since `agorad check` runs beside a live agent.
  rule_keeper(rule_settings settings, std::filesystem::path file);

  /// For an agent that is up.
  void start();

  /// Closes `assigned` as the scope says, and opens the container's `others`.
  void hold_ports(const std::string& container,
                  const std::set<uint32_t>& assigned, const ranges& others);
  void release_ports(const std::string& container);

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

  /// Returns once the ports of all earlier `hold_ports` are closed.
  status await_held_ports();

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
  using guard = std::unique_lock<std::mutex>;

  void note_change();
  status await_change(guard& lock);
  status await_revision(guard& lock);
  void keep(const std::stop_token& stop);
  void look_up_machines(guard& lock);
  void retry_lookup(guard& lock);
  void follow_discovery(guard& lock);
  std::vector<doctor::Firewall::Problem> problems() const;

  const rule_settings settings_;
  const std::filesystem::path file_;
  std::atomic<bool> can_load_ = false;

  mutable std::mutex mutex_;
  std::condition_variable_any changed_;
  network::RuleState state_;
  /// They may be names, which the thread looks up.
  std::optional<network::Machines> new_machines_;
  /// Of the last lookup. Only the thread uses these three.
  network::Machines hosts_;
  std::vector<std::string> unresolved_;
  std::chrono::steady_clock::time_point lookup_due_;
  own_generations own_generations_;
  uint64_t revision_ = 0;
  uint64_t applied_ = 0;
  rule_outcome outcome_;

  /// Last, because it uses the others until it is joined.
  std::jthread thread_;
};

} // namespace agora::firewall
