// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/https/certificates.pb.h"

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>

namespace agora {
class master_link;
namespace session {
class ToolResponse; // NOLINT(readability-identifier-naming): protoc names it.
} // namespace session
} // namespace agora

namespace agora::https {

/// A link that arrives later: a balancer serves before it has reached a master.
/// Thread-safe.
class link_slot {
public:
  void set(const std::shared_ptr<master_link>& link) {
    const std::lock_guard guard{mutex_};
    link_ = link;
  }

  std::shared_ptr<master_link> get() const {
    const std::lock_guard guard{mutex_};
    return link_.lock();
  }

private:
  mutable std::mutex mutex_;
  std::weak_ptr<master_link> link_;
};

/// Unique, and lower for an older process.
std::string make_poller_name();

/// When to ask the leader about certificates again.
class poll_pace {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// No poller asks more often.
  static constexpr std::chrono::milliseconds shortest{200};

  time_point due_at() const {
    return due_;
  }

  /// Makes the next request due at once, unless the last has failed.
  void hurry();

  /// Logs a new failure.
  /// @returns the response, if the answer has one.
  std::optional<Response> take(const result<session::ToolResponse>& answer,
                               time_point now);

private:
  time_point due_;
  std::string last_error_;
  bool is_enabled_ = false;
};

/// Polls the leader about certificates, with one request at a time.
class leader_poll {
public:
  explicit leader_poll(std::shared_ptr<const link_slot> masters);

  /// Returns a response that has arrived, or else sends a request if one is
  /// due. It never blocks; call it again at next_step().
  std::optional<Response> step(const std::function<Request()>& make_request);

  /// When step() may have something to do.
  std::chrono::steady_clock::time_point next_step() const;

  void hurry() {
    pace_.hurry();
  }

  const std::string& name() const {
    return name_;
  }

private:
  struct exchange;

  std::shared_ptr<const link_slot> masters_;
  std::string name_;
  std::shared_ptr<exchange> open_;
  poll_pace pace_;
};

} // namespace agora::https
