// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/shard/shard_state.hpp"

#include "agora/shards/caller.pb.h"

#include <set>

namespace agora::shards {

struct stored_letter {
  std::string key;
  Letter letter;
};

/// A shard's stored letters: its inbox, timers, outboxes and dead letters. Only
/// positions are in memory. Each change is one of the state, and so is
/// committed with the turn that has caused it.
class letter_table {
public:
  /// For the waiting and dead letters, and for the outgoing ones.
  struct limits {
    uint64_t letters = 0;
    uint64_t bytes = 0;
  };

  letter_table(shard_state& state, Counters& counters, uint32_t shard,
               size_t shards, limits most);

  /// How many more letters a turn may send.
  uint64_t room() const;

  /// Stores a letter of this shard's actors.
  void send(Letter letter);

  /// Stores those of another shard's letters that have not arrived before.
  /// @returns errc::limit_reached.
  status receive(Delivery delivery);

  /// Due letters that were not returned before, up to `count` and a few MiB.
  std::vector<stored_letter> take_due(uint64_t now_ms, size_t count);

  /// When take_due() has more; 0 if it may now.
  std::optional<uint64_t> next_due_ms() const {
    return inbox_has_more_ ? 0 : next_timer_ms_;
  }

  /// Removes a letter of take_due(), whose turn has succeeded.
  void remove(const stored_letter& taken);

  /// Makes it a dead letter instead.
  void bury(stored_letter failed, const std::string& failure);

  void settle(const Settle& settle);

  /// The oldest letters for another shard, up to the number `last`.
  Delivery head_of_outbox(uint32_t to, uint64_t last);

  /// That shard has committed these letters of head_of_outbox().
  void delivered(uint32_t to, const Delivery& head);

  /// Adds the letters below `prefix` for `actor`, or for all if that is empty.
  void list(std::string_view prefix, std::string_view actor, ActorView& into);

private:
  struct outbox {
    /// Those up to this number are delivered.
    uint64_t delivered = 0;
    /// It has no letter below this number.
    std::optional<uint64_t> oldest = 0;
  };

  void store_here(Letter letter);

  shard_state& state_;
  Counters& counters_;
  uint32_t shard_;
  limits most_;
  std::vector<outbox> outboxes_;
  /// Scans go on from these keys, and so pass no erased one.
  std::string inbox_from_;
  std::string timers_from_;
  bool inbox_has_more_ = true;
  std::optional<uint64_t> next_timer_ms_ = 0;
  /// After a step of the clock, a scan passes them again.
  std::set<std::string, std::less<>> taken_timers_;
};

} // namespace agora::shards
