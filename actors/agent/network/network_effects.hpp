// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/network/address_leases.hpp"
#include "actors/agent/network/kernel/machine_survey.hpp"
#include "actors/agent/network/name_router.hpp"
#include "actors/agent/network/network_machine.hpp"
#include "actors/agent/network/view_store.hpp"

#include <stop_token>

namespace agora::firewall {

class rule_keeper;

} // namespace agora::firewall

namespace agora::network {

/// For flushed rules, drains and stale flows, while there can be any.
inline constexpr std::chrono::milliseconds check_interval{250};
inline constexpr std::chrono::seconds survey_interval{5};

struct kernel_findings {
  /// Counts up. The results of two lanes can overtake each other.
  uint64_t serial = 0;
  /// If not, the next plan must be a whole one.
  bool is_intact = true;
  /// These two are as in peer_pings.
  std::vector<PeerProblem> problems = {};
  std::set<ipv4> unheard = {};
};

struct survey_findings {
  machine_facts facts;
  std::vector<std::string> name_servers = {};
  std::set<std::string> handshakes = {};

  bool operator==(const survey_findings&) const = default;
};

/// The blocking calls of the network actor's jobs. A watch also returns when
/// `stop` is requested.
class network_effects {
public:
  virtual ~network_effects() = default;

  /// @param restores It is the whole plan that findings have asked for.
  /// @returns false if it has done nothing, because such a plan is due.
  virtual result<bool> apply(const kernel_plan& plan, bool restores) = 0;

  /// Pings those peers at once that the rounds have left out.
  virtual kernel_findings greet(std::vector<peer_node> peers) = 0;

  /// Checks the kernel and pings the peers, until the findings change or no
  /// network is in force.
  virtual kernel_findings watch_kernel(const std::stop_token& stop) = 0;

  /// Surveys the machine until the findings differ from `known`.
  /// @param trial The layout, if its WireGuard handshakes are wanted.
  virtual survey_findings
  watch_machine(const cluster::NetworkSettings& settings,
                const std::optional<node_layout>& trial,
                const std::optional<survey_findings>& known,
                const std::stop_token& stop)
    = 0;

  /// See address_leases::clear_flows.
  virtual void clear_lease_flows() = 0;

  /// See write_view.
  virtual status store_view(const view_write& write) = 0;
};

/// Those of this machine. It changes nothing yet.
/// @param stored The view of an earlier process, which may have left rules.
/// @param router For the tasks' resolver.
std::shared_ptr<network_effects> make_network_effects(
  agent_network_settings settings, const network_view& stored,
  std::shared_ptr<firewall::rule_keeper> rules,
  std::shared_ptr<address_leases> leases, dns_resolver::router router);

} // namespace agora::network
