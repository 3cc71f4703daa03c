// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"

#include <deque>
#include <mutex>
#include <thread>

namespace agora::web {

/// The cluster's total and allocated resources over the last hour, as this
/// master has applied them. Sampling begins with the first read, so a cluster
/// that is never looked at pays nothing. Not stored. Thread-safe.
class usage_history {
public:
  explicit usage_history(master_handles node) : node_(std::move(node)) {
    // nop
  }

  /// {"samples": [...]}, the oldest first. The first call blocks.
  std::string to_json();

private:
  void sample();

  master_handles node_;
  std::once_flag started_;
  std::mutex mutex_;
  /// JSON objects.
  std::deque<std::string> samples_;
  /// Last: it uses the others.
  std::jthread sampler_;
};

} // namespace agora::web
