// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"

#include <utility>

namespace agora {

/// The kind of peer that a body is for.
template <class Body>
inline constexpr auto receiver_of = session::PEER_KIND_UNKNOWN;
template <>
inline constexpr auto receiver_of<session::MasterToAgent> = session::AGENT;
template <>
inline constexpr auto
  receiver_of<session::MasterToScheduler> = session::SCHEDULER;
template <>
inline constexpr auto receiver_of<session::AgentToExecutor> = session::EXECUTOR;
template <>
inline constexpr auto receiver_of<session::ToolResponses> = session::TOOL;

/// Sends a session_drain request. A session that has ended calls nothing, or
/// calls `then` after its session_down.
template <class Self, class Session, class Then>
void await_drain(Self* self, const Session& session, Then then) {
  self->request(session, caf::infinite, session_drain{})
    .then(std::move(then), [](const caf::error&) {});
}

/// An agent, scheduler, executor or tool that is connected to this node, by a
/// session or by HTTP.
class peer {
public:
  peer() = default;

  peer(peer_actor actor, session::PeerKind kind, principal_ptr who = {})
    : actor_(std::move(actor)), kind_(kind), principal_(std::move(who)) {
    // nop
  }

  session::PeerKind kind() const {
    return kind_;
  }

  const principal_ptr& principal() const {
    return principal_;
  }

  /// Does nothing if the body is for another kind of peer.
  template <class Self, class Body>
  void send(Self* self, const Body& body) const {
    static_assert(receiver_of<Body> != session::PEER_KIND_UNKNOWN);
    if (receiver_of<Body> == kind_)
      self->send(actor_, session_body{body.SerializeAsString()});
  }

  /// Calls `then` once all that was sent has left this node's queue.
  template <class Self, class Then>
  void await_drain(Self* self, Then then) const {
    agora::await_drain(self, actor_, std::move(then));
  }

  /// Ends the connection after what was sent.
  template <class Self>
  void close(Self* self, status reason) const {
    self->send(actor_, session_close{std::move(reason)});
  }

private:
  peer_actor actor_;
  session::PeerKind kind_ = session::PEER_KIND_UNKNOWN;
  principal_ptr principal_;
};

} // namespace agora
