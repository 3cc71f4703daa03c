// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/scheduler/scheduler.pb.h"

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace agora::kit {

/// An event for the clients of the API.
struct api_event {
  std::string type;
  std::string json;
};

/// One transaction, and what may happen only once it is durable.
struct commit {
  /// By key; no value erases it.
  std::map<std::string, std::optional<std::string>> writes;
  std::vector<v1::scheduler::Call> calls;
  std::vector<api_event> events;
  std::vector<std::function<void()>> replies;
  size_t bytes = 0;
};

/// Orders the scheduler's effects behind its writes. The scheduler changes its
/// memory at once; launches, kills, acknowledgements, events and replies wait
/// here until all earlier writes are in the log. One transaction is in flight
/// at a time, so that a failed one is never followed by another.
class commit_queue {
public:
  void write(std::string key, std::optional<std::string> value);
  void call(v1::scheduler::Call call);
  void publish(api_event event);
  void reply(std::function<void()> send);

  /// Puts all writes of `change` into one transaction.
  void atomically(const std::function<void()>& change);

  /// Takes the oldest commit out; nothing if there is none.
  std::optional<commit> take();

  /// Roughly, the memory that waiting commits hold.
  size_t bytes() const {
    return bytes_;
  }

private:
  commit& open(size_t bytes);

  std::deque<commit> commits_;
  size_t bytes_ = 0;
  bool atomic_ = false;
};

} // namespace agora::kit
