// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/shards/caller.pb.h"

#include <deque>
#include <string>
#include <vector>

namespace agora::shards {

struct addressed_reply {
  /// The number of the caller's session.
  uint64_t session = 0;
  Reply reply;
};

/// Holds each reply until all that it may tell of is committed, and a majority
/// has confirmed this leader after its request arrived. A later entry's commit
/// proves both. Without one, that takes a read barrier.
class commit_queue {
public:
  /// All letters of earlier terms are committed.
  explicit commit_queue(uint64_t last_letter)
    : last_committed_letter_(last_letter) {
    // nop
  }

  /// For the round that is open.
  void add(addressed_reply reply);

  /// @param entry Empty if the round has changed nothing.
  /// @param last_letter The newest that exists by its end.
  void close_round(std::string entry, uint64_t last_letter);

  /// Empty while an earlier proposal is open. The log could refuse that one
  /// and take this one, which was computed from its effects.
  std::string take_proposal();

  /// A refused entry is proposed again.
  void proposed(bool is_taken);

  bool has_unproposed() const {
    return !unproposed_.empty();
  }

  /// The oldest entry that was not committed yet.
  void committed() {
    ++committed_entries_;
  }

  /// Whether to ask for a read barrier now.
  bool take_barrier();

  void barrier_ended(bool has_passed);

  std::vector<addressed_reply> take_replies();

  /// Letters up to this number may leave the shard.
  uint64_t last_committed_letter() const {
    return last_committed_letter_;
  }

  /// Of the replies that wait, and their entries.
  size_t bytes() const {
    return bytes_;
  }

private:
  struct round {
    std::vector<addressed_reply> replies;
    /// It waits for this many entries and barriers.
    uint64_t entries = 0;
    uint64_t barriers = 0;
    uint64_t last_letter = 0;
    size_t bytes = 0;
  };

  round open_;
  std::deque<round> closed_;
  std::deque<std::string> unproposed_;
  bool is_proposing_ = false;
  uint64_t entries_ = 0;
  uint64_t committed_entries_ = 0;
  uint64_t wanted_barrier_ = 0;
  uint64_t asked_barrier_ = 0;
  uint64_t passed_barrier_ = 0;
  bool is_barrier_open_ = false;
  uint64_t last_committed_letter_;
  size_t bytes_ = 0;
};

} // namespace agora::shards
