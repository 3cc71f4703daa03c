// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/checks/probe.hpp"
#include "actors/discovery/pool.hpp"

#include <optional>
#include <utility>

namespace agora::discovery {

/// The ports by which an instance can be probed.
std::vector<uint16_t> tcp_ports_of(const catalog::Definition& app,
                                   const catalog::Instance& one);

/// Decides what to probe, and which instances are silent. No clock, no I/O.
///
/// It probes each agent, and an instance only while its agent is silent or the
/// masters have lost it. So the cost follows the number of machines, a slow app
/// is never taken for a frozen machine, and a failed agent costs no request.
class check_table {
public:
  /// Probes start and end in rounds.
  static constexpr std::chrono::milliseconds round_interval{100};
  static constexpr std::chrono::milliseconds probe_interval{1'000};
  static constexpr std::chrono::milliseconds agent_timeout{1'000};
  /// Long enough for one lost SYN.
  static constexpr std::chrono::milliseconds instance_timeout{1'500};
  /// Probes that start in one round.
  static constexpr size_t round_limit = 200;
  /// Of one instance.
  static constexpr size_t ports_limit = 4;

  /// Adds or replaces the service `name`; null removes it.
  void put(const std::string& name, const service_ptr& service);

  /// The probes that are due. Each must get a result.
  std::vector<probe> take_probes(steady_time now);
  void take_result(const probe_result& ended);

  /// The next round that has work; unset while there is nothing to check.
  std::optional<steady_time> next_deadline() const;

  /// The services in which is_silent() or has_ended() has changed.
  std::set<std::string> take_changed();

  bool is_silent(const std::string& name, const std::string& id) const;

  /// Whether it has failed its probes for so long that it is taken for dead.
  bool has_ended(const std::string& name, const std::string& id) const;

private:
  /// The address, and the agent's port or 0.
  using agent_key = std::pair<std::string, uint16_t>;
  /// The service's name, and the instance's id.
  using instance_key = std::pair<std::string, std::string>;

  struct target {
    probe_outcome last = probe_outcome::unknown;
    steady_time due = {};
    /// The id of its open probe; 0 for none.
    uint64_t open = 0;
    /// In a row.
    uint64_t refusals = 0;
    uint64_t timeouts = 0;

    bool has_ended() const;
  };

  struct checked_instance {
    target probed;
    std::vector<uint16_t> tcp_ports;
    bool is_serving = false;
    bool is_unreachable = false;
    bool is_silent = false;
    bool is_unlisted = false;
    /// Its ports are known to be its own, so no other instance has them.
    bool owns_ports = false;
    /// Empty if its ports are on its agent's address.
    std::string task_address = {};
  };

  /// By port, the reachable instance that has it.
  using port_owners
    = std::map<uint16_t,
               const std::pair<const instance_key, checked_instance>*>;

  struct checked_agent {
    target probed;
    bool has_answered = false;
    /// Saves each round a walk over all instances.
    bool has_suspects = false;
    std::map<instance_key, checked_instance> instances;
  };

  static bool needs_probe(const checked_agent& agent,
                          const checked_instance& one);
  static bool fails_checks(const checked_agent& agent,
                           const checked_instance& one);
  port_owners owners_at(const std::string& address) const;
  void age_unlisted(checked_agent& agent);
  void judge(const std::string& address);

  std::map<agent_key, checked_agent> agents_;
  /// By the service's name, and the instance's id.
  std::map<std::string, std::map<std::string, agent_key>> places_;
  /// By id. An agent's probe has an empty instance_key.
  std::map<uint64_t, std::pair<agent_key, instance_key>> open_;
  uint64_t last_probe_ = 0;
  steady_time round_at_;
  /// The addresses whose instances must be judged again.
  std::set<std::string> outdated_;
  std::set<std::string> changed_;
};

} // namespace agora::discovery
