// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <unordered_map>

namespace agora::kit {

/// An amount of a framework's state. Its bytes are those of keys and values.
struct state_size {
  size_t keys = 0;
  size_t bytes = 0;
};

/// The most that one atomic change may write without a journal. A master takes
/// 50,000 writes and 6 MiB in a transaction, which may begin with other writes.
inline constexpr state_size atomic_change_limit{45'000, size_t{5632} << 10};

/// The bytes that it may write with one; see commit_journal.hpp.
inline constexpr size_t journaled_change_limit = size_t{48} << 20;

/// Counts a scheduler's state against the masters' limits. A write that they
/// refuse ends the scheduler, so it refuses requests long before:
///
///   from 75 %   no new work; what reduces or rolls back work still passes
///   from 90 %   only requests that read or free room, and no further runs
///   the rest    is for the results of what was accepted
class state_budget {
public:
  /// Takes the value of state_limits_key. Until then it has the defaults.
  void set_masters_limits(const std::string& json);

  /// For a scheduler that must stay smaller than the masters allow.
  void set_own_limit(state_size most) {
    own_limit_ = most;
  }

  /// The lower of the two.
  state_size limit() const;

  /// For a scheduler that is killed if it takes more memory.
  void set_memory(size_t bytes) {
    memory_ = bytes;
  }

  /// The bytes of the largest atomic change. Its journal fits into the last
  /// tenth of the state, and its copies into the scheduler's memory.
  size_t change_limit() const;

  /// The most that the masters store under one key.
  size_t value_bytes_limit() const {
    return value_bytes_limit_;
  }

  /// Counts a key; one without a size is gone.
  void count(const std::string& key, std::optional<size_t> value_bytes);

  bool contains(const std::string& key) const {
    return sizes_.contains(key);
  }

  /// Whether this write stays within the limit, or at least adds nothing.
  bool can_store(const std::string& key, size_t value_bytes) const;

  /// The share of the tighter limit that is used after `growth`.
  double fullness(state_size growth = {}) const;

  /// @param growth Includes what the scheduler will write for it later.
  /// @returns errc::limit_reached from 75 %.
  status check_new_work(state_size growth = {}) const;

  /// @returns errc::limit_reached from 90 %.
  status check_reserve(state_size growth = {}) const;

  /// How many small records one list of past events may keep, so that history,
  /// which no user can delete, does not take the room of new work.
  size_t history_limit(size_t wanted) const;

private:
  status check_share(state_size growth, double share) const;

  size_t value_bytes_limit_ = size_t{256} << 10;
  state_size masters_limit_{1'000'000, size_t{512} << 20};
  state_size own_limit_{SIZE_MAX, SIZE_MAX};
  size_t memory_ = SIZE_MAX;
  /// By key: the bytes of it and its value.
  std::unordered_map<std::string, size_t> sizes_;
  size_t bytes_ = 0;
};

} // namespace agora::kit
