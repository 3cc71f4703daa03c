// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/local_messages.hpp"

#include <cstddef>
#include <deque>
#include <string>
#include <utility>

namespace agora {

/// What agents and frameworks have sent while the log was behind, oldest first.
/// Bodies stay serialized, since a parsed one can be a hundred times as large.
class waiting_bodies {
public:
  struct entry {
    session_number session;
    std::string body;
  };

  bool empty() const {
    return entries_.empty();
  }

  /// @returns false, and keeps nothing, if all would take over `bytes_limit`.
  bool push(entry next, size_t bytes_limit) {
    if (bytes_ + bytes_of(next) > bytes_limit)
      return false;
    bytes_ += bytes_of(next);
    entries_.push_back(std::move(next));
    return true;
  }

  /// @pre !empty()
  entry pop() {
    auto oldest = std::move(entries_.front());
    entries_.pop_front();
    bytes_ -= bytes_of(oldest);
    return oldest;
  }

private:
  static size_t bytes_of(const entry& one) {
    return sizeof(entry) + one.body.size();
  }

  std::deque<entry> entries_;
  size_t bytes_ = 0;
};

} // namespace agora
