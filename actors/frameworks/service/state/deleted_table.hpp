// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/kit/commit_queue.hpp"
#include "runtime/base/result.hpp"

#include "agora/service/state.pb.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace agora::service {

/// The deleted apps, pods and groups that can be restored. It knows where their
/// volumes were, but not whether the agents still have the data. So a deletion
/// that included a volume is kept whole until it is restored, forgotten or
/// purged.
class deleted_table {
public:
  /// The version that deleted it, and its id. An id may be there more than
  /// once, so that an empty successor does not displace the app with the data.
  using key = std::pair<timestamp, std::string>;

  /// Of its keys in the framework's state.
  static constexpr auto prefix = "deployment/deleted/";

  explicit deleted_table(kit::commit_queue& commits) : commits_(commits) {
    // nop
  }

  /// Takes in the value of one of its keys.
  /// @returns errc::store_corrupt.
  status load(const std::string& value);

  /// Also erases the records that are too old, or too many. Does nothing if an
  /// earlier scheduler has stored all of that record.
  void add(const key& name, DeletedRecord record);

  /// One that is not there is no error.
  void erase(const key& name);

  /// The records that would have expired, but for their volumes.
  std::vector<key> overdue_with_data(timestamp now) const;

  /// The record's volumes are gone, so it no longer keeps its deletion.
  void note_purged(const key& name, timestamp now);

  bool holds_data() const {
    return !with_data_.empty();
  }

  /// Whether the deletions with volumes alone exceed the table's limits.
  bool is_full() const;

  /// Oldest first.
  const std::map<key, DeletedRecord>& records() const {
    return records_;
  }

private:
  bool deletion_holds_data(timestamp version) const;
  void release(const key& name);
  void expire(timestamp now);
  void merge(const DeletedRecord& part);

  kit::commit_queue& commits_;
  std::map<key, DeletedRecord> records_;
  std::map<key, size_t> stored_bytes_;
  /// Lacks the records that expire() has spared.
  std::set<std::pair<timestamp, key>> by_expiry_;
  /// The records that have a definition and volumes.
  std::set<key> with_data_;
  size_t bytes_ = 0;
};

} // namespace agora::service
