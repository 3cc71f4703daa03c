// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"

#include <mutex>
#include <set>

namespace agora::web {

/// Connects a client to a node that it cannot dial itself. The client speaks to
/// that node with its own TLS and credential, so it gains no right. The relay
/// needs no leader. Thread-safe.
class node_relay {
public:
  explicit node_relay(master_handles node) : node_(std::move(node)) {
    // nop
  }

  /// Blocks until the node is reached.
  /// @param wanted HOST:PORT, "leader", or "master" for this one.
  /// @returns errc::not_found, the same for all that is no node of the cluster
  ///          or does not answer, so that it tells nothing of other ports.
  answer serve(const exchange& asked, const std::string& wanted);

  void add_metrics(std::map<std::string, double>& values) const;

private:
  /// Whether an agent or a scheduler of `agorad services` is on `host`.
  bool is_machine(const std::string& host);

  master_handles node_;
  std::mutex mutex_;
  std::set<std::string> machines_;
  std::chrono::steady_clock::time_point next_listing_;
  std::atomic<uint64_t> opened_ = 0;
  std::atomic<uint64_t> refused_ = 0;
};

} // namespace agora::web
