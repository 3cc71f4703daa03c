// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/haproxy/server_planner.hpp"
#include "actors/discovery/haproxy/server_stats.hpp"

#include <filesystem>

namespace agora::discovery {

struct haproxy_processes {
  /// 0 while there is none.
  int worker = 0;
  /// They finish the connections that they had before a reload.
  std::set<int> old_workers;
  int failed_reloads = 0;
};

/// What a worker has loaded.
struct worker_contents {
  std::set<std::string> frontends;
  /// All backends, also those without servers.
  std::map<std::string, live_servers> backends;
};

/// A client of HAProxy's master CLI. Each call blocks, for a limited time, and
/// fails with errc::unreachable, errc::timeout or errc::malformed_message.
class master_socket {
public:
  explicit master_socket(std::filesystem::path path) : path_(std::move(path)) {
    // nop
  }

  result<haproxy_processes> processes() const;
  result<worker_contents> contents(int worker) const;

  /// Of the servers of a backend; by default, of all backends.
  result<std::vector<server_stats>> stats(int worker, const std::string& backend
                                                      = "-1") const;

  /// The servers that have sessions. It lists every session: for old workers.
  result<std::set<std::string>> busy_servers(int worker) const;

  /// Runs commands in a worker, and returns their answers.
  result<std::string> run(int worker,
                          const std::vector<std::string>& commands) const;

  /// Returns before the reload is over.
  void reload() const;

private:
  result<std::string> ask(const std::string& line) const;

  std::filesystem::path path_;
};

} // namespace agora::discovery
