// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/output.hpp"
#include "actors/discovery/source_update.hpp"
#include "runtime/http/http_server.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/atom.hpp>
#include <caf/typed_actor.hpp>

// The actors of a discovery process:
//
//     source (one for each framework) <--> discovery <--> output (one each)

namespace agora::discovery {

struct api_request {
  http_request request;
  http_reply_ptr reply;
};

/// Something that an HTTP exchange has delivered, to be handled by its actor.
struct exchange_event {
  std::function<void()> handle;
};

/// Asks the masters for a ticket while the tenant's root is away.
struct ticket_request {
  /// The root's number as a source.
  size_t root = 0;
  std::string role;
};

/// The masters have named the active scheduler of an automatic source.
struct scheduler_found {
  size_t source = 0;
  std::string url;
};

inline constexpr std::chrono::seconds ticket_timeout{2};

/// DISCOVERY: owns the catalog and the routes.
using discovery_actor = caf::typed_actor<
  // From a source, which waits for the answer. Fails: errc::conflict.
  caf::replies_to<source_update>::with<caf::ok_atom>,
  // From a master watch, which waits for the answer.
  caf::replies_to<master_update>::with<caf::ok_atom>,
  // From a master watch.
  caf::reacts_to<scheduler_found>,
  // From a source. Fails: errc::unreachable, and as the master watch.
  caf::replies_to<ticket_request>::with<std::string>,
  // From the HTTP server's thread.
  caf::reacts_to<api_request>,
  // From any thread: an output's target has changed.
  caf::reacts_to<caf::update_atom>,
  // INTERNAL: an output, a watch or a probe is due.
  caf::reacts_to<caf::tick_atom>>;

/// SOURCE: follows one service framework. It has a thread of its own.
using source_actor = caf::typed_actor<
  // From discovery.
  caf::reacts_to<balancer_report>, caf::reacts_to<source_moved>,
  // From the HTTP client's thread.
  caf::reacts_to<exchange_event>,
  // INTERNAL: a request is due.
  caf::reacts_to<caf::tick_atom>>;

/// OUTPUT: runs one `output` on a thread of its own.
using output_actor
  = caf::typed_actor<caf::replies_to<output_batch>::with<output_report>,
                     // Stop what you supervise.
                     caf::replies_to<caf::close_atom>::with<caf::ok_atom>>;

} // namespace agora::discovery

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::discovery::api_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::discovery::balancer_report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::discovery::exchange_event)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::discovery::master_update)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::discovery::output_batch)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::discovery::output_report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::discovery::scheduler_found)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::discovery::source_moved)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::discovery::source_update)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::discovery::ticket_request)
