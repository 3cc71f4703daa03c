// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/network/ping_planner.hpp"
#include "actors/agent/network/rule_planner.hpp"

#include <chrono>
#include <optional>

namespace agora::network {

/// What the kernel should have after one round.
struct kernel_plan {
  /// Unset: nothing. A network that is not in use leaves the machine alone.
  std::optional<node_layout> layout;
  std::vector<peer_node> peers;
  rule_change rules;
  /// The last change that it includes.
  uint64_t revision = 0;
  ping_targets pinged = {};
};

/// An agent's decisions about the cluster network: no thread, clock or I/O.
///
///     receive, add_member, ... -> plan -> (kernel) -> applied -> take_report
class network_machine {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// How long a client stays listed without a task. Otherwise each of a row of
  /// short tasks would load all services of its tenant.
  static constexpr std::chrono::seconds client_linger{10};

  explicit network_machine(network_view stored = {});

  // -- the leader -------------------------------------------------------------

  /// @returns what to store; nothing until a snapshot is whole.
  std::optional<Update> receive(Update update);

  void disconnect();

  std::optional<Report> take_report(time_point now);

  // -- tasks ------------------------------------------------------------------

  /// Asks the leader for what a task of `who` needs.
  void expect(const identity& who, time_point now);

  void add_member(const Member& member);

  /// @returns false if it is gone already. Another task may have its address.
  bool remove_member(const Member& member, time_point now);

  /// Whether the kernel has all rules for the task, so that it may start.
  bool is_admitted(const Member& member) const;

  // -- the machine ------------------------------------------------------------

  /// @param settings Those for which the facts were found.
  void set_facts(machine_facts facts, const cluster::NetworkSettings& settings);

  bool needs_facts() const {
    return inputs_.view.settings() && !facts_;
  }

  const ping_targets& pinged() const {
    return pinged_;
  }

  /// @param unheard The subnets of peers that have not answered yet. They get
  /// no
  ///        connections either, but are not reported.
  /// @returns false if nothing has changed.
  bool set_peer_problems(std::vector<PeerProblem> problems,
                         std::set<ipv4> unheard = {});

  /// The public keys of the peers that have answered WireGuard's handshake.
  void set_handshakes(std::set<std::string> keys) {
    handshakes_ = std::move(keys);
  }

  /// The tasks for which `report_idle` is due when their connections end.
  const std::set<ipv4>& draining() const {
    return draining_;
  }

  void report_idle(ipv4 address);

  void report_probe(ProbeResult outcome);

  // -- the kernel -------------------------------------------------------------

  /// Tasks that have lost their subnet keep the table that confines them.
  bool needs_plan() const {
    return applied_ < revision_ && !needs_facts()
           && (inputs_.members.empty() || layout());
  }

  /// `applied` must follow before the next one.
  kernel_plan plan();

  /// @param problem Why the plan has failed; empty if it has not.
  void applied(const kernel_plan& done, std::string problem);

  /// Makes the next plan a whole one.
  void forget_kernel();

  /// Unset while this agent has no subnet, or cannot join.
  std::optional<node_layout> layout() const;

  /// Why no task can join; empty if one can, or if that is not known yet.
  std::string problem() const;

  const rule_inputs& inputs() const {
    return inputs_;
  }

private:
  struct client {
    time_point listed_until;
    /// The revision since which the view has what it needs.
    std::optional<uint64_t> served;
  };

  /// What ends with the session.
  struct leader_session {
    std::optional<Update> snapshot;
    bool has_nodes = false;
    uint64_t received = 0;
    /// The last update in the plan that is in flight.
    uint64_t planned = 0;
    uint64_t applied = 0;
    std::string reported_state;
    Report next;
  };

  void delay_host_traffic(Update& update);
  bool has_reached_peers() const;
  void find_peers();
  void choose_pinged();
  Report::State state() const;

  rule_inputs inputs_;
  std::optional<machine_facts> facts_;
  std::optional<leader_session> session_;
  std::map<identity, client> clients_;
  /// The revision at which each member was added.
  std::map<ipv4, uint64_t> added_;
  std::set<ipv4> draining_;
  ping_planner ping_planner_;
  ping_targets pinged_;
  std::vector<PeerProblem> peer_problems_;
  bool awaits_encryption_ = false;
  bool delays_hosts_ = false;
  std::set<std::string> handshakes_;

  std::optional<rule_planner> planner_;
  std::optional<node_layout> planned_layout_;
  std::set<identity> changed_;
  uint64_t revision_ = 1;
  uint64_t applied_ = 0;
  std::string kernel_problem_;
};

} // namespace agora::network
