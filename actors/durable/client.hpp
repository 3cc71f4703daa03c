// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/actor.hpp"
#include "runtime/messaging/proto_inspect.hpp"
#include "runtime/node/node_config.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/typed_actor.hpp>

#include <memory>

// How a program calls durable actors: see docs/frameworks/durable-actors.md.

namespace agora::durable {

/// The configuration of an actor system that has clients.
using client_config = node_config;

/// One durable actor, as CAF sees it.
template <class Actor, class... Messages>
using handle = caf::typed_actor<typename caf::replies_to<
  Messages>::template with<detail::reply_of<Actor, Messages>>...>;

/// The sessions with one service. It repeats a call through failovers, so that
/// the call acts once. After errc::timeout, or a timeout of the sender's own,
/// the outcome is unknown. Copies share the sessions, and are thread-safe. The
/// last one must end before the actor system.
class client {
public:
  /// Returns at once; calls wait for the sessions.
  /// @param url As `agora actors url` prints it.
  /// @param timeout For each call; at most five minutes.
  /// @returns errc::invalid_config.
  static result<client> connect(caf::actor_system& system, std::string_view url,
                                std::chrono::milliseconds timeout
                                = std::chrono::seconds{30});

  template <class Actor, class... Messages>
  handle<Actor, Messages...> get(const type<Actor, Messages...>& actors,
                                 const std::string& key) const {
    auto relay = [caller = caller_, actor = actors.name + '/' + key](
                   caf::event_based_actor* self) -> caf::behavior {
      return {[=](const Messages& message) {
        return forward(self, caller, actor, message,
                       unpack<detail::reply_of<Actor, Messages>>);
      }...};
    };
    return caf::actor_cast<handle<Actor, Messages...>>(
      caller_->home_system().spawn(relay));
  }

private:
  template <class Reply>
  static result<caf::message> unpack(const std::string& bytes) {
    if constexpr (std::is_void_v<Reply>) {
      return caf::message{};
    } else {
      Reply reply;
      if (!reply.ParsePartialFromString(bytes))
        return fail(errc::malformed_message,
                    "the reply is no " + reply.GetTypeName());
      return caf::make_message(std::move(reply));
    }
  }

  static caf::response_promise
  forward(caf::event_based_actor* self, const caf::actor& caller,
          const std::string& actor, const google::protobuf::Message& message,
          result<caf::message> (*unpack_reply)(const std::string&));

  caf::actor caller_;
  std::shared_ptr<const void> ends_caller_;
};

} // namespace agora::durable
