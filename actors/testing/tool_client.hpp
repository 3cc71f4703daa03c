// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/client/tool_session_actor.hpp"
#include "actors/session/connector_actor.hpp"
#include "actors/testing/simulated_cluster.hpp"

#include <caf/event_based_actor.hpp>

namespace agora::simulation {

/// A tool session over the simulated network. It must outlive its process.
class tool_client {
public:
  using answer_handler = std::function<void(const session::ToolResponse&)>;

  tool_client(world& sim, simulated_cluster& cluster, machine_number machine,
              process_number process)
    : sim_(sim), process_(process) {
    // spawn_tool_session would scatter its waits differently in each run.
    connector_options options;
    options.scatter_seed = sim.random().next();
    options.session.kind = session::TOOL;
    options.session.limits = cluster.settings().sessions;
    options.introduction.set_protocol_version(session_protocol_version);
    options.introduction.set_kind(session::TOOL);
    sim.as(process, [&] {
      const dial_function dial
        = [&sim, options, link = cluster.net().make_link(machine, process)](
            const tool_session_actor& owner, const node_address& node) mutable {
            options.addresses = {node};
            return spawn_connector<session::ToolResponses>(sim.system(), owner,
                                                           options, link);
          };
      session_
        = sim.system().spawn(tool_session, caf::strong_actor_ptr{},
                             cluster.addresses(), dial, tool_session_limits{});
    });
  }

  /// Without an answer `done` is not called, and the request may have had its
  /// effect.
  void ask(const session::ToolRequest& request,
           const answer_handler& done = {}) {
    ++open_;
    sim_.as(process_, [&] {
      sim_.system().spawn([this, request, done](caf::event_based_actor* self) {
        self->request(session_, std::chrono::seconds{20}, request)
          .then(
            [this, done](const session::ToolResponse& answer) {
              --open_;
              if (done)
                done(answer);
            },
            [this](const caf::error&) {
              --open_;
            });
      });
    });
  }

  const tool_session_actor& actor() const {
    return session_;
  }

  bool is_idle() const {
    return open_ == 0;
  }

private:
  world& sim_;
  process_number process_;
  tool_session_actor session_;
  size_t open_ = 0;
};

} // namespace agora::simulation
