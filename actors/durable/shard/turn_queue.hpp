// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/shard/letter_table.hpp"

#include <chrono>
#include <list>
#include <unordered_map>

namespace agora::shards {

/// A message that waits for its handler.
struct waiting_turn {
  /// For a call too, but then its key is empty.
  stored_letter content;
  /// Of a call: who gets the reply.
  uint64_t session = 0;
  uint64_t request = 0;
  std::chrono::steady_clock::time_point arrived_at = {};
  /// Empty for a read and for a letter, which need no receipt.
  std::string call_id = {};
  /// How often the worker has died in it.
  int failures = 0;

  bool is_letter() const {
    return !content.key.empty();
  }

  const std::string& actor() const {
    return content.letter.actor();
  }
};

/// The mailboxes of a shard's actors, which take turns. An actor's messages
/// keep their order.
class turn_queue {
public:
  struct load {
    size_t turns = 0;
    size_t bytes = 0;
  };

  void push(waiting_turn turn);

  /// Puts turns that were taken, and have not run, before the others.
  void put_back(std::list<waiting_turn> turns);

  /// Takes the first turns of the next actor. Two with one call's id never
  /// come together, since the second must see the receipt of the first.
  std::list<waiting_turn> take_next();

  bool empty() const {
    return order_.empty();
  }

  size_t waiting_for(const std::string& actor) const;

  const load& calls() const {
    return calls_;
  }

  const load& letters() const {
    return letters_;
  }

private:
  std::list<waiting_turn>& mailbox_for(const waiting_turn& added);

  /// None is empty.
  std::unordered_map<std::string, std::list<waiting_turn>> mailboxes_;
  /// Their actors.
  std::deque<std::string> order_;
  load calls_;
  load letters_;
};

} // namespace agora::shards
