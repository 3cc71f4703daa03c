// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/node/node_request.hpp"

#include <caf/after.hpp>

namespace agora::mesos {

namespace {

using session::ToolRequest;
using session::ToolResponse;

struct node_request_state {
  static inline const char* name = "node request";

  /// CAF would initialize an aggregate's first member from the actor.
  node_request_state() = default;

  peer_owner<session::ToolRequests> node;
  caf::typed_response_promise<ToolResponse> answer;
};

using node_request_self
  = node_request_actor::stateful_pointer<node_request_state>;

void end_request(node_request_self self, auto outcome) {
  self->state.answer.deliver(std::move(outcome));
  self->send<peer_priority>(self->state.node, session_down{self->id(), {}, {}});
  self->quit();
}

node_request_actor::behavior_type
node_request(node_request_self self, peer_owner<session::ToolRequests> node,
             const principal_ptr& who) {
  self->state.node = std::move(node);
  self->set_down_handler([self](const caf::down_msg&) {
    end_request(self, fail(errc::shutting_down, "this node is shutting down"));
  });
  return {
    [self, who](ToolRequest& request) {
      auto& state = self->state;
      state.answer = self->make_response_promise<ToolResponse>();
      monitor_transiently(*self, state.node);
      self->send<peer_priority>(state.node,
                                http_session(self->id(), session::TOOL, who),
                                peer_actor{node_request_actor{self}});
      session::ToolRequests body;
      request.set_id(1);
      body.add_requests()->Swap(&request);
      self->send<peer_priority>(state.node, session_number{self->id()},
                                std::move(body));
      return state.answer;
    },
    [self](const session_body& received) {
      if (session::ToolResponses parsed;
          parsed.ParseFromString(received.bytes) && parsed.responses_size() > 0)
        end_request(self, std::move(*parsed.mutable_responses(0)));
    },
    [](session_drain) {
      // Nothing waits to be read.
    },
    [self](const session_close& note) {
      // Not a redirect: a change may have been made.
      end_request(self, fail(errc::session_lost, text_of(note.reason)));
    },
    caf::after(node_timeout) >>
      [self] {
        end_request(self, node_is_late());
      },
  };
}

} // namespace

node_request_actor spawn_node_request(caf::actor_system& system,
                                      peer_owner<session::ToolRequests> node,
                                      principal_ptr who) {
  return system.spawn(node_request, std::move(node), std::move(who));
}

} // namespace agora::mesos
