// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/store/write_batch.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <unordered_map>

namespace agora {

/// Changes of a log's stored state that wait to be written together. Of each
/// key only the last change is kept: what changes often, as a task does that
/// has just been started, is written once. A key that is created and erased
/// meanwhile is not written at all.
class gathered_changes {
public:
  /// Puts `changes` behind those that are here.
  void add(write_batch&& changes);

  /// What was added, as one batch that does the same; nothing is here then.
  write_batch take();

  /// Forgets all.
  void clear();

  /// At least what the batch will weigh; see write_batch::bytes.
  size_t bytes() const noexcept {
    return closed_.bytes() + open_bytes_;
  }

  bool empty() const noexcept {
    return closed_.operations().empty() && open_.empty();
  }

private:
  struct last_change {
    /// Nothing if the key is erased.
    std::optional<std::string> value;
    /// The key did not exist before these changes.
    bool is_new = false;
  };

  void set(std::string&& key, last_change&& change);
  void close();

  /// Up to the last removal of a range, in their order.
  write_batch closed_;
  /// What came behind it, by key.
  std::unordered_map<std::string, last_change> open_;
  size_t open_bytes_ = 0;
};

} // namespace agora
