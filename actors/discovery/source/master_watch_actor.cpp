// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/source/master_watch_actor.hpp"

#include "actors/client/tool_session_actor.hpp"
#include "actors/discovery/source/placement_follower.hpp"
#include "actors/discovery/source/source_follower.hpp"
#include "actors/frameworks/service/framework_key.hpp"
#include "actors/session/connector_actor.hpp"
#include "actors/session/master_sessions.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/contract/program_build.hpp"
#include "runtime/security/client_credentials.hpp"

#include <caf/actor_system.hpp>

namespace agora::discovery {

namespace {

struct master_watch_state {
  static inline const char* name = "discovery-master-watch";

  master_watch_options options;
  discovery_actor owner;
  master_sessions masters;
  tool_session_actor tickets;
  placement_follower follower;
  bool has_found_scheduler = false;

  bool is_idle() const {
    return options.root_id.empty() && !options.finds_scheduler;
  }
};

using watch_ptr = master_watch_actor::stateful_pointer<master_watch_state>;

void dial_masters(watch_ptr self) {
  auto& state = self->state;
  auto link = spawn_tcp_link(self->system(), self->address());
  state.masters.start([self, link](const std::vector<node_address>& named) {
    connector_options options;
    options.addresses = named.empty() ? self->state.options.masters : named;
    options.backoff = backoff_of_few;
    options.session.kind = session::SCHEDULER;
    options.introduction.set_kind(session::SCHEDULER);
    options.introduction.set_protocol_version(session_protocol_version);
    options.introduction.set_software(own_software());
    return spawn_connectors<session::MasterToScheduler>(
      self->system(), master_watch_actor{self}, options, link);
  });
  // A key rotation waits for a balancer with an open tool session.
  state.tickets = spawn_tool_session(
    self->system(), caf::actor_cast<caf::strong_actor_ptr>(self),
    state.options.masters, link,
    {.patience = ticket_timeout, .idle_timeout = std::chrono::seconds{1}});
}

void pass_master_update(watch_ptr self, master_update update) {
  update.root = self->state.options.root;
  // The owner is in this process and never blocks; waiting is the backpressure.
  self->request(self->state.owner, caf::infinite, std::move(update))
    .await([](caf::ok_atom) {});
}

/// Begins a new watch whenever the leader changes.
void watch_leader(watch_ptr self) {
  auto& state = self->state;
  if (!state.masters.follow() || state.is_idle())
    return;
  master_update lost;
  lost.is_lost = true;
  pass_master_update(self, std::move(lost));
  if (!state.masters.to_leader())
    return;
  session::SchedulerToMaster body;
  auto& call = *body.add_calls();
  call.set_type(v1::scheduler::Call::WATCH_FRAMEWORKS);
  call.mutable_watch_frameworks()->set_whole_cluster(true);
  call.mutable_watch_frameworks()->set_with_placements(true);
  send_body(self, state.masters.to_leader(), body);
}

/// The scheduler gets this balancer's token, and any tenant can give a
/// framework that name. But no tenant can subscribe with the role `*`, as the
/// real one does.
bool is_default_services(const v1::FrameworkStatus& one) {
  return one.name() == service::default_framework_name && one.has_own_catalog()
         && !one.has_lineage() && (one.role().empty() || one.role() == "*")
         && (!uses_tls() || is_safe_tenant_url(one.webui_url()));
}

void find_scheduler(watch_ptr self,
                    const v1::scheduler::Event::Frameworks& report) {
  auto& state = self->state;
  for (const auto& one : report.frameworks())
    if (one.state() == v1::FrameworkStatus::CONNECTED
        && is_default_services(one)) {
      state.has_found_scheduler = true;
      self->send(state.owner,
                 scheduler_found{state.options.root, one.webui_url()});
    }
  if (report.ends_snapshot() && !state.has_found_scheduler)
    logfmt::info("waiting for a scheduler framework={}",
                 service::default_framework_name);
}

void take_watch_event(watch_ptr self, const v1::scheduler::Event& event) {
  auto& state = self->state;
  if (event.has_error())
    return logfmt::warn("placements not watched reason={}",
                        event.error().message());
  if (state.options.finds_scheduler)
    find_scheduler(self, event.frameworks());
  if (state.options.root_id.empty())
    return;
  if (event.frameworks().begins_snapshot())
    state.follower = placement_follower{state.options.root_id};
  auto update = state.follower.take(event.frameworks());
  if (!update)
    return;
  if (update->facts.is_complete())
    logfmt::info("watching placements at the masters tasks={}",
                 update->facts.tasks_size());
  pass_master_update(self, std::move(*update));
}

caf::result<std::string> request_ticket(watch_ptr self,
                                        const std::string& role) {
  // The source passes on no change while it waits.
  if (!self->state.masters.to_leader())
    return fail(errc::unreachable, "no leading master is reached");
  auto answer = self->make_response_promise<std::string>();
  session::ToolRequest request;
  request.mutable_check_token()->set_ticket_role(role);
  self->request(self->state.tickets, ticket_timeout, std::move(request))
    .then(
      [answer](const session::ToolResponse& response) mutable {
        if (auto bad = error_of(response))
          answer.deliver(std::move(bad));
        else
          answer.deliver(response.token().token());
      },
      [answer](caf::error& reason) mutable {
        answer.deliver(std::move(reason));
      });
  return answer;
}

master_watch_actor::behavior_type watch_masters(watch_ptr self,
                                                discovery_actor owner,
                                                master_watch_options options) {
  self->state.owner = std::move(owner);
  self->state.options = std::move(options);
  dial_masters(self);
  return {
    [self](const session_up& up, const session_actor& session) {
      self->state.masters.opened(up, session, self->clock().now());
      watch_leader(self);
    },
    [self](session_number number, const session::MasterToScheduler& body) {
      if (body.has_leadership())
        self->state.masters.said(number, body.leadership(),
                                 self->clock().now());
      watch_leader(self);
      if (number == self->state.masters.leader().number)
        for (const auto& event : body.events())
          take_watch_event(self, event);
    },
    [self](const session_down& down) {
      self->state.masters.closed(down.number, self->clock().now());
      watch_leader(self);
    },
    [self](const dial_failed& failure) {
      self->state.masters.not_reached(failure);
      // The masters refuse a tenant's balancer, and would audit each attempt.
      if (self->state.is_idle()
          && code_of(failure.reason) == errc::permission_denied)
        self->quit();
    },
    [self](const ticket_request& wanted) {
      return request_ticket(self, wanted.role);
    },
  };
}

} // namespace

master_watch_actor spawn_master_watch(caf::actor_system& system,
                                      const discovery_actor& owner,
                                      master_watch_options options) {
  return system.spawn(watch_masters, owner, std::move(options));
}

} // namespace agora::discovery
