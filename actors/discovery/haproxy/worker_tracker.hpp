// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/haproxy/haproxy_config.hpp"
#include "actors/discovery/haproxy/master_socket.hpp"

namespace agora::discovery {

/// Knows what HAProxy's workers have, and changes the servers of the present
/// one. After any failure, call forget().
class worker_tracker {
public:
  worker_tracker(const master_socket& socket, traffic_meter& meter)
    : socket_(socket), meter_(meter) {
    // nop
  }

  /// Notes old workers, and reads what the present one has if it is new.
  status follow(const haproxy_processes& running);

  /// The next follow() reads the worker again.
  void forget() {
    worker_ = 0;
    meter_.interrupt();
  }

  /// Its pid; 0 if it is not known.
  int worker() const {
    return worker_;
  }

  const worker_contents& loaded() const {
    return loaded_;
  }

  /// Gives each of these backends its servers, if the worker has it.
  status set_servers(const backend_map& backends);

  /// Deletes idle disabled servers, and adds those of `draining` to `busy`
  /// that any worker still uses or may use.
  status find_busy(const std::set<std::string>& draining,
                   std::set<std::string>& busy);

  /// Whether no old worker is left, and no server waits for its deletion.
  bool is_settled() const {
    return retiring_.empty() && old_workers_.empty();
  }

  /// Gives the meter what all servers have got since they were last read.
  status count_traffic();

private:
  /// Its servers cannot be changed any more, and each of its idle clients may
  /// still send one request.
  struct old_worker {
    steady_time since;
    /// The servers that may get such a request; unset if they are not known.
    std::optional<std::set<std::string>> usable = {};
  };

  void note_old_workers(const std::set<int>& pids);
  void count(const server_stats& row);
  status retire_servers(const std::string& name, std::set<std::string>& busy);

  const master_socket& socket_;
  traffic_meter& meter_;
  int worker_ = 0;
  worker_contents loaded_;
  /// Backends that have disabled servers.
  std::set<std::string> retiring_;
  std::map<int, old_worker> old_workers_;
};

} // namespace agora::discovery
