// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"
#include "runtime/base/result.hpp"

#include <unordered_map>

namespace agora::durable {

inline constexpr std::string_view data_prefix = "data/";
inline constexpr std::string_view task_prefix = "task/";

/// The defaults are the masters'.
struct state_limits {
  size_t keys = 1'000'000;
  size_t bytes = size_t{512} << 20;
};

/// Queues writes, and tells beforehand which the masters would refuse. Their
/// refusal would end this scheduler, and each successor that repeats the write.
class state_writer {
public:
  explicit state_writer(state_limits limits) : limits_(limits) {
    // nop
  }

  /// Counts a stored key; one without a size is gone.
  void count(const std::string& key, std::optional<size_t> value_bytes);

  /// Runs `change` as one transaction.
  void transact(const std::function<void()>& change);

  /// Whether the running transaction can take this write.
  status check(const std::string& key, std::optional<size_t> value_bytes) const;

  void write(std::string key, std::optional<std::string> value);

  /// The share of the tighter limit that is used.
  double fullness() const;

  /// The last quarter is kept for the results of work that was accepted.
  bool takes_new_work() const {
    return fullness() < 0.75;
  }

  kit::commit_queue& commits() {
    return commits_;
  }

private:
  state_limits limits_;
  kit::commit_queue commits_;
  std::unordered_map<std::string, size_t> sizes_;
  size_t bytes_ = 0;
  /// The size of the queue when the running transaction began.
  std::optional<size_t> began_at_;
};

} // namespace agora::durable
