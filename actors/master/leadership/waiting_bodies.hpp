// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/local_messages.hpp"

#include <cstddef>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace agora {

/// What agents and frameworks have sent while the log was behind. Bodies stay
/// serialized, since a parsed one can be a hundred times as large.
class waiting_bodies {
public:
  bool empty() const {
    return queues_.empty();
  }

  size_t bytes() const {
    return bytes_;
  }

  void push(session_number session, std::string body);

  /// Takes the oldest body of a session, if it has any.
  std::optional<std::string> pop(session_number session);

  /// The session whose turn it is. All take turns, so none delays the others
  /// by sending much. @pre !empty()
  session_number next_session();

  /// The session with the most bytes. @pre !empty()
  session_number largest_session() const {
    return by_size_.rbegin()->second;
  }

private:
  struct queue {
    std::list<std::string> bodies;
    size_t bytes = 0;
  };

  void resize(session_number session, queue& which, size_t bytes);

  std::map<session_number, queue> queues_;
  std::set<std::pair<size_t, session_number>> by_size_;
  size_t bytes_ = 0;
  session_number last_turn_ = 0;
};

} // namespace agora
