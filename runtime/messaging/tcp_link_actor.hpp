// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/address.hpp"
#include "runtime/messaging/node_dialer.hpp"
#include "runtime/messaging/session_frame.hpp"
#include "runtime/messaging/tcp_socket.hpp"

#include <caf/actor_addr.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/fwd.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

namespace agora {

/// LINK: reaches another node's gateway. Replaced as a whole by simulation and
/// fault injection.
using link_actor = caf::typed_actor<
  // From a connector: host and port. Fails: unreachable, timeout,
  // version_mismatch (not a gateway), unauthenticated (not trusted),
  // limit_reached (too many dials at once).
  caf::replies_to<std::string, uint16_t>::with<gateway_actor>>;

/// How an attempt to connect has ended, as its thread tells it. Whoever drops
/// it closes the socket.
struct dial_outcome {
  uint64_t number = 0;
  /// Null if it failed.
  std::shared_ptr<dialed_connection> socket;
  status failed;
};

/// The link as its own process sees it.
using local_link_actor = link_actor::extend<
  // INTERNAL: an attempt to connect is over.
  caf::reacts_to<dial_outcome>>;

struct tcp_link_options {
  /// For the TCP connection to be made.
  std::chrono::milliseconds connect_timeout{3'000};
  /// For the peer to say who it is.
  std::chrono::milliseconds handshake_timeout{5'000};
  /// Attempts under way, each on a thread of its own: one address that
  /// swallows packets never holds up another.
  size_t dials_limit = 64;
  /// Null: those of the process.
  credentials_ptr credentials = {};
};

struct tcp_link_state {
  static inline const char* name = "tcp-link";

  tcp_link_options options;
  /// Attempts that are not over, handshakes included.
  size_t dials = 0;
  uint64_t last_dial = 0;
  /// Those that are not connected yet, by number.
  std::map<uint64_t, caf::typed_response_promise<gateway_actor>> dialing;
};

/// The link over TCP: one connection each time, which ends with the last handle
/// that leads over it.
local_link_actor::behavior_type
tcp_link(local_link_actor::stateful_pointer<tcp_link_state> self,
         tcp_link_options options);

/// Spawns a link that ends with its user. CAF keeps the timer of a request
/// also when it is answered, and the timer keeps its actor: a link that nobody
/// ends holds up its process for minutes after the last handle is gone.
link_actor spawn_tcp_link(caf::actor_system& system,
                          const caf::actor_addr& user,
                          tcp_link_options options = {});

} // namespace agora

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::dial_outcome)
