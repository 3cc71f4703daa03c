// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/master_link.hpp"

#include <mutex>
#include <thread>

namespace agora {

/// Keeps the answer to a scheduler's GET /agora/hosts up to date. Discovery
/// asks there, because it knows no master, and its token may not list them. The
/// masters are polled only while somebody asks.
class host_directory {
public:
  host_directory(caf::actor_system& system, std::vector<node_address> masters);

  /// See describe_hosts. Empty without a recent answer of the leader.
  /// Thread-safe, and never blocks.
  std::string read();

  /// Ends the polling. Call it before the actor system ends.
  void stop();

private:
  using clock = std::chrono::steady_clock;

  void poll(const std::stop_token& stop);

  caf::actor_system& system_;
  std::vector<node_address> masters_;
  std::mutex mutex_;
  std::string body_;
  clock::time_point wanted_until_;
  clock::time_point fresh_until_;
  std::once_flag started_;
  /// Last: it uses the others.
  std::jthread thread_;
};

} // namespace agora
