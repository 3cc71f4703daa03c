// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/checks/probe.hpp"
#include "actors/discovery/pool.hpp"
#include "runtime/process/unique_fd.hpp"

namespace agora::discovery {

/// Runs probes on non-blocking sockets. It never waits: its owner polls it.
class socket_prober {
public:
  void start(const probe& wanted, steady_time now);

  /// Advances all probes, and returns those that have ended. Sockets are read
  /// before deadlines are, so a pause of this process fails no probe.
  std::vector<probe_result> take_results(steady_time now);

private:
  struct connection {
    unique_fd socket;
    steady_time deadline;
    bool is_established = false;
    /// The first bytes of the answer to a request.
    std::string head = {};
  };

  struct running_probe {
    probe_result best;
    std::chrono::milliseconds timeout;
    std::vector<connection> open;
    std::string request;
  };

  static void advance(running_probe& owner, connection& one, bool has_event,
                      steady_time now);

  /// @returns whether to read on.
  static bool read_answer(running_probe& owner, connection& from,
                          steady_time now);

  std::vector<running_probe> running_;
};

} // namespace agora::discovery
