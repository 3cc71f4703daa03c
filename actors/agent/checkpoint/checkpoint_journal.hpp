// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/checkpoint/checkpoint_keys.hpp"
#include "storage/store/store.hpp"

#include <functional>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace agora {

/// Passes the batches that are not folded yet to `use`, oldest first.
/// @returns errc::store_corrupt, errc::io_failed.
status read_journal(const store_reader& from, const checkpoint_keys& keys,
                    const std::function<void(write_batch&&)>& use);

/// Turns each batch of checkpoints into one record under a rising key, because
/// a store's cost is per key. A fold later replaces the records by their net
/// effect, so the keys of a short task are never written. The caller submits
/// the returned batches in order; the store is consistent after each of them.
class checkpoint_journal {
public:
  /// The most that waits for a fold; see write_batch::bytes.
  static constexpr size_t bytes_limit = size_t{4} << 20;

  /// Continues after an earlier process. Fails as read_journal does.
  static result<checkpoint_journal> open(const store_reader& from,
                                         const checkpoint_keys& keys);

  /// @returns at least one batch; with the last, `changes` are stored.
  /// @pre `changes` erase no range.
  std::vector<write_batch> append(write_batch changes);

  write_batch fold();

  bool is_folded() const {
    return bytes_ == 0;
  }

private:
  void absorb(write_batch changes);

  std::string space_;
  uint64_t first_ = 0;
  uint64_t next_ = 0;
  size_t bytes_ = 0;
  /// The keys that exist outside the journal. No other needs an erasure.
  std::unordered_set<std::string> folded_;
  /// The net effect of the records; no value means an erasure.
  std::unordered_map<std::string, std::optional<std::string>> changed_;
};

} // namespace agora
