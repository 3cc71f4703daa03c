// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"
#include "runtime/base/result.hpp"

namespace agora::durable {

inline constexpr std::string_view data_prefix = "data/";
inline constexpr std::string_view task_prefix = "task/";

/// The scheduler's own. The masters' limits hold if they are lower.
struct state_limits {
  size_t keys = 1'000'000;
  size_t bytes = size_t{512} << 20;
};

/// Queues writes, and tells beforehand which the masters would refuse. Their
/// refusal would end this scheduler, and each successor that repeats the write.
class state_writer {
public:
  explicit state_writer(state_limits limits) {
    commits_.budget().set_own_limit({limits.keys, limits.bytes});
  }

  /// Adds the room that a stored key may need later.
  void reserve(const std::string& key, size_t value_bytes);

  /// Runs `change` as one transaction.
  void transact(const std::function<void()>& change);

  /// Whether the running transaction can take this write.
  status check(const std::string& key, std::optional<size_t> value_bytes) const;

  void write(std::string key, std::optional<std::string> value);

  /// The share of the tighter limit that is used.
  double fullness() const {
    return commits_.budget().fullness();
  }

  /// The last quarter is kept for the results of work that was accepted.
  bool takes_new_work() const {
    return !commits_.budget().check_new_work();
  }

  kit::commit_queue& commits() {
    return commits_;
  }

private:
  kit::commit_queue commits_;
  /// The size of the queue when the running transaction began.
  std::optional<size_t> began_at_;
};

} // namespace agora::durable
