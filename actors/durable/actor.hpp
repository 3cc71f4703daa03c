// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <google/protobuf/message.h>

#include <chrono>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

// What a program of durable actors writes against: see
// docs/frameworks/durable-actors.md.

namespace agora::durable {

namespace detail {

/// Its address stands for the class, which may be incomplete.
template <class Actor>
inline constexpr char tag_of = 0;

/// Throws std::runtime_error if they could not be read again.
std::string bytes_of(const google::protobuf::Message& message);

// These throw std::logic_error outside of a handler.
const std::string& current_key();
std::chrono::sys_time<std::chrono::milliseconds> current_time();
void post(const void* tag, const std::string& key,
          const google::protobuf::Message& message,
          std::chrono::milliseconds delay);

} // namespace detail

/// The base of an actor's class, which has a function `on` for each message.
/// That returns a message, a `result` of one, a `status` or nothing. Each turn
/// gets a new object, so only `state` lasts. An error or an exception discards
/// the turn's changes and messages. A const handler is a read, and costs no
/// write.
template <class State>
struct actor {
  /// An actor whose state is empty takes no room.
  State state;

  /// "42" in account/42.
  const std::string& key() const {
    return detail::current_key();
  }

  /// By the clock of the shard's leader.
  std::chrono::sys_time<std::chrono::milliseconds> now() const {
    return detail::current_time();
  }

  /// The message is stored with this turn, and acts once. Messages to one
  /// actor keep their order. Its reply is dropped.
  template <class Receiver>
  void send(const std::string& to, const google::protobuf::Message& message) {
    detail::post(&detail::tag_of<Receiver>, to, message, {});
  }

  /// A timer: the same, but not before `delay` has passed.
  template <class Receiver>
  void send_after(std::chrono::milliseconds delay, const std::string& to,
                  const google::protobuf::Message& message) {
    detail::post(&detail::tag_of<Receiver>, to, message, delay);
  }
};

/// A type of actors, with its classes erased.
struct actor_type {
  struct handler {
    const google::protobuf::Descriptor* message = nullptr;
    /// Null if it has none.
    const google::protobuf::Descriptor* reply = nullptr;
    bool is_read = false;
    status (*run)(const std::string& body, std::string& state,
                  std::string& reply)
      = nullptr;
  };

  std::string name;
  const void* tag = nullptr;
  const google::protobuf::Descriptor* state = nullptr;
  std::vector<handler> handlers = {};
};

namespace detail {

template <class Returned>
struct unwrapped {
  using type
    = std::conditional_t<std::is_same_v<Returned, status>, void, Returned>;
};

template <class Reply>
struct unwrapped<result<Reply>> {
  using type = Reply;
};

template <class Actor, class Message>
using returned_by = std::remove_cvref_t<decltype(std::declval<Actor&>().on(
  std::declval<const Message&>()))>;

template <class Actor, class Message>
using reply_of = typename unwrapped<returned_by<Actor, Message>>::type;

template <class Actor, class Message>
concept is_read = requires(const Actor& reader, const Message& message) {
  reader.on(message);
};

template <class Actor, class Message>
status run_handler(const std::string& body, std::string& state,
                   std::string& reply) {
  using returned = returned_by<Actor, Message>;
  Actor receiver;
  Message message;
  if (!receiver.state.ParsePartialFromString(state))
    return fail(errc::store_corrupt,
                "the stored state is no " + receiver.state.GetTypeName());
  if (!message.ParseFromString(body))
    return fail(errc::malformed_message,
                "the message is no " + message.GetTypeName());
  if constexpr (std::is_void_v<returned>) {
    receiver.on(message);
  } else if constexpr (std::is_same_v<returned, status>) {
    if (auto refusal = receiver.on(message))
      return refusal;
  } else {
    result<reply_of<Actor, Message>> answer = receiver.on(message);
    if (!answer)
      return answer.error();
    if constexpr (!std::is_void_v<reply_of<Actor, Message>>)
      reply = bytes_of(*answer);
  }
  if constexpr (!is_read<Actor, Message>)
    state = bytes_of(receiver.state);
  return {};
}

template <class Actor, class Message>
actor_type::handler handler_of() {
  actor_type::handler made;
  made.message = Message::descriptor();
  if constexpr (!std::is_void_v<reply_of<Actor, Message>>)
    made.reply = reply_of<Actor, Message>::descriptor();
  made.is_read = is_read<Actor, Message>;
  made.run = run_handler<Actor, Message>;
  return made;
}

} // namespace detail

/// Names a class of actors, and lists the messages that it handles. The name
/// is stored: up to 64 lower-case letters, digits, '_' and '-'.
template <class Actor, class... Messages>
struct type : actor_type {
  explicit type(std::string type_name)
    : actor_type{std::move(type_name),
                 &detail::tag_of<Actor>,
                 decltype(Actor::state)::descriptor(),
                 {detail::handler_of<Actor, Messages>()...}} {
    // nop
  }
};

/// A whole main(), for `agora actors deploy`.
int actors_main(int argc, char** argv, const std::vector<actor_type>& types);

} // namespace agora::durable
