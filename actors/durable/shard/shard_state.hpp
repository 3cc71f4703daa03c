// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/log/log_storage.hpp"

#include "agora/shards/stored.pb.h"

#include <deque>
#include <map>

namespace agora::shards {

/// A log's stored state as it was at one entry.
struct stored_view {
  std::unique_ptr<store_reader> reader;
  /// What begins its keys in the store.
  std::string space;
  uint64_t index = 0;
};

/// @returns errc::store_corrupt, errc::io_failed.
result<stored_view> view_of(const log_storage& storage);

/// What an entry of the log does to the stored state.
/// @returns errc::store_corrupt.
status add_changes(const std::string& payload, write_batch& to);

/// A shard's keys as its leader sees them: the stored ones, below all changes
/// of this term. The store is seconds behind the log, so a change stays in
/// memory until a view has it. Otherwise an answered write would vanish.
class shard_state {
public:
  /// @param stored Has all entries of earlier terms.
  explicit shard_state(stored_view stored) : stored_(std::move(stored)) {
    // nop
  }

  std::optional<std::string> get(const std::string& key);

  /// As store_reader::scan. The visitor must change nothing.
  void scan(std::string_view prefix, std::string_view from,
            const store_visitor& visitor);

  /// Fails the state if the bytes are damaged.
  template <class Message>
  Message parse(std::string_view bytes) {
    Message message;
    if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
      failure_ = fail(errc::store_corrupt,
                      "a stored " + message.GetTypeName() + " is damaged");
    return message;
  }

  void put(std::string key, std::string value, bool is_new = false);
  void erase(std::string key);

  /// An erasure that takes no memory. Reads may still find the stored value.
  void discard(std::string key);

  /// Adds a change to keys that this leader does not read again.
  void change_unread(Change change);

  /// Of the changes since the last take_entry().
  size_t open_bytes() const {
    return open_bytes_;
  }

  /// Those changes, serialized.
  std::string take_entry();

  /// The oldest entry that was not committed yet has this index.
  void committed(uint64_t index) {
    indexes_.push_back(index);
  }

  /// Whether a newer view could free memory.
  bool awaits_store() const {
    return !indexes_.empty();
  }

  void refresh(stored_view stored);

  /// Once a read has failed, nothing that was computed may leave the process.
  const status& failure() const {
    return failure_;
  }

private:
  struct recent_change {
    /// Nothing after an erasure.
    std::optional<std::string> value;
    /// Counts the entries of this term from 0.
    uint64_t entry = 0;
  };

  stored_view stored_;
  std::map<std::string, recent_change, std::less<>> recent_;
  Entry open_;
  size_t open_bytes_ = 0;
  uint64_t taken_entries_ = 0;
  uint64_t stored_entries_ = 0;
  /// Of the entries that are committed, and not in the view.
  std::deque<uint64_t> indexes_;
  status failure_;
};

} // namespace agora::shards
