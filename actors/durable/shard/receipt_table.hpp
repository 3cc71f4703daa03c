// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/shard/turn_queue.hpp"

#include <chrono>

namespace agora::shards {

/// The answers of calls that may be repeated. They lie in periods, of which the
/// last two are kept. A period ends only when one leader has seen all
/// of it on its steady clock, so no wrong clock lets a receipt expire early.
class receipt_table {
public:
  using time_point = std::chrono::steady_clock::time_point;

  receipt_table(shard_state& state, Counters& counters, time_point now);

  /// The first answer to this call, or an error if its id was another's.
  std::optional<Answer> find(const waiting_turn& call);

  /// @returns its key, by which the caller can release it.
  std::string add(const waiting_turn& call, const Answer& answer);

  void release(std::string key);

  time_point period_ends_at() const {
    return period_ends_at_;
  }

  void end_period(time_point now);

private:
  shard_state& state_;
  Counters& counters_;
  time_point period_ends_at_;
};

} // namespace agora::shards
