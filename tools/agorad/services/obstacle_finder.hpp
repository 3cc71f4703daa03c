// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/scheduler_api.hpp"
#include "actors/security/master_link.hpp"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

namespace agora {

/// Answers a scheduler's POST /agora/obstacles. Asking the masters blocks, so
/// it has a thread, which starts with the first request.
class obstacle_finder {
public:
  obstacle_finder(caf::actor_system& system, std::vector<node_address> masters);

  /// Thread-safe, and never blocks.
  void find(json_value plan, http_reply_ptr reply);

  /// Call it before the actor system ends.
  void stop();

private:
  void serve(const std::stop_token& stop);

  caf::actor_system& system_;
  std::vector<node_address> masters_;
  std::mutex mutex_;
  std::condition_variable_any has_work_;
  std::deque<std::pair<json_value, http_reply_ptr>> waiting_;
  std::once_flag started_;
  /// Last: it uses the others.
  std::jthread thread_;
};

} // namespace agora
