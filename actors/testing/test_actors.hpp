// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/actor.hpp"

#include <functional>
#include <memory>

namespace agora::simulation {

struct actor_test_options {
  uint64_t seed = 1;
  uint32_t shards = 2;
  /// What the service starts with, from test_actors::backup().
  std::string backup = {};
};

/// A service of durable actors in this thread, on virtual time: the real
/// keepers, logs and callers, with three members for each shard. Disks and
/// network are simulated, and handlers run in this process. Its functions throw
/// std::runtime_error if the service fails, or hangs for ten virtual minutes.
/// Its memory is not freed.
class test_actors {
public:
  explicit test_actors(std::vector<durable::actor_type> types,
                       const actor_test_options& options = {});

  /// Begins a call, and returns at once.
  /// @param done Gets the `result` of the handler's reply.
  template <class Actor, class... Messages, class Message, class Done>
  void call(const durable::type<Actor, Messages...>& actors,
            const std::string& key, const Message& message, Done done) {
    using reply_type = durable::detail::reply_of<Actor, Message>;
    begin_call(actors.name + '/' + key, message,
               [done](const result<std::string>& bytes) mutable {
                 if (!bytes)
                   return done(result<reply_type>{bytes.error()});
                 if constexpr (std::is_void_v<reply_type>)
                   done(result<void>{});
                 else
                   done(result<reply_type>{parsed<reply_type>(*bytes)});
               });
  }

  /// Lets time pass until the shard has answered.
  template <class Actor, class... Messages>
  auto state_of(const durable::type<Actor, Messages...>& actors,
                const std::string& key) {
    return parsed<decltype(Actor::state)>(read_state(actors.name + '/' + key));
  }

  /// A number below `end`, by the seed.
  uint64_t pick(uint64_t end);

  void run_for(std::chrono::microseconds time);

  /// Begins a fault that ends by itself: a kill, a pause, a partition, a loss
  /// of power or of a disk, a slow disk, or a worker's crash.
  void strike();

  /// Replaces the members one by one, as `agora actors deploy` does.
  void upgrade(std::vector<durable::actor_type> types);

  /// Fails if a leader changes meanwhile.
  result<std::string> backup();

  /// Runs until the faults are over, all calls are answered, and all messages
  /// between actors have acted. Timers count too, unless `awaits_timers` is
  /// false; then it runs for a minute in their place.
  /// @returns how many dead letters there are.
  uint64_t settle(bool awaits_timers = true);

  /// Internal.
  struct core;

  core& internals() {
    return *core_;
  }

private:
  template <class Message>
  static Message parsed(const std::string& bytes) {
    Message message;
    message.ParsePartialFromString(bytes);
    return message;
  }

  void begin_call(const std::string& actor,
                  const google::protobuf::Message& message,
                  std::function<void(const result<std::string>&)> done);
  std::string read_state(const std::string& actor);

  core* core_;
};

/// A whole main(): runs `test` on a new service for each seed from 1 to
/// `seeds`, or to AGORA_SEEDS. AGORA_SEED runs only that one.
/// @param test Returns what is wrong, or an empty string.
/// @returns 0 if all have passed.
int test_with_seeds(const std::vector<durable::actor_type>& types,
                    const std::function<std::string(test_actors&)>& test,
                    uint64_t seeds = 10);

} // namespace agora::simulation
