// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"
#include "runtime/http/http_client.hpp"

#include "agora/service/state.pb.h"

#include <mutex>

namespace agora::service {

/// POSTs events to callback URLs: to each in order, one at a time, at most
/// once. Events for a URL that is too far behind are dropped.
class callback_sender {
public:
  static constexpr size_t queue_bytes = size_t{4} << 20;
  static constexpr std::chrono::seconds timeout{10};

  /// Drops what is queued for URLs that `callbacks` no longer has.
  void publish(const CallbackRecord& callbacks,
               const std::vector<kit::api_event>& events);

  /// Events that were dropped, or not answered with 2xx.
  uint64_t undelivered() const {
    const std::lock_guard guard{mutex_};
    return undelivered_;
  }

private:
  struct receiver {
    std::deque<std::shared_ptr<const std::string>> queue;
    size_t bytes = 0;
    bool sending = false;
  };

  void send_next(const std::string& url);

  /// Recursive: the client refuses a request by calling back at once.
  mutable std::recursive_mutex mutex_;
  std::map<std::string, receiver> receivers_;
  uint64_t undelivered_ = 0;
  /// Last, so that its thread ends first.
  http_client client_;
};

} // namespace agora::service
