// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/network/ping_planner.hpp"
#include "runtime/process/unique_fd.hpp"

#include "agora/network/agent.pb.h"

#include <chrono>
#include <map>

namespace agora::network {

/// Finds dead machines without the masters, who wait over a minute. Each peer's
/// kernel answers, so an agent that restarts does not look dead. Rounds are
/// counted, not time, so a pause of this process blames no peer.
class peer_pings {
public:
  static constexpr std::chrono::milliseconds interval{750};

  /// A peer is silent after so many rounds without an answer.
  static constexpr uint64_t misses_limit = 3;

  /// So many peers get a ping of the full size in one round.
  static constexpr size_t large_pings_limit = 8;

  /// How often `greet` pings, and how long it waits each time. A lost ping or a
  /// first handshake of WireGuard must not make a live peer look dead.
  static constexpr int greetings_limit = 4;
  static constexpr std::chrono::milliseconds greeting_timeout{250};

  /// Reads the answers to the last round, and sends the next. It never waits.
  /// The peers that are no targets any more are forgotten.
  void next_round(const node_layout& layout, const ping_targets& targets);

  /// Whether the rounds go on without this peer, which may so be long dead.
  bool is_stranger(const peer_node& peer) const {
    return round_ > 0 && !peers_.contains(gateway_of(peer.tasks.first));
  }

  /// Pings strangers at once, and waits up to a second for their answers.
  void greet(const std::vector<peer_node>& strangers);

  /// As of the last round.
  const std::vector<PeerProblem>& problems() const {
    return problems_;
  }

  /// The subnets of the greeted peers that have never answered.
  const std::set<ipv4>& unheard() const {
    return unheard_;
  }

private:
  struct peer_state {
    ipv4 subnet_first = 0;
    uint64_t misses = 0;
    uint64_t large_misses = 0;
    /// A router on the way has reported a smaller MTU.
    bool is_narrow = false;
  };

  void open_socket();
  void ping(const node_layout& layout, const peer_node& peer, peer_state& state,
            bool adds_large);
  void read_answers();
  void await_answers(const std::vector<peer_node>& strangers);
  /// @returns false with errno.
  bool send(ipv4 to, size_t packet_bytes) const;

  unique_fd socket_;
  /// By gateway.
  std::map<ipv4, peer_state> peers_;
  std::vector<PeerProblem> problems_;
  std::set<ipv4> unheard_;
  size_t round_ = 0;
};

} // namespace agora::network
