// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/actor/agent_actor.hpp"

#include "actors/agent/actor/agent_masters.hpp"
#include "actors/agent/actor/agent_streams.hpp"
#include "actors/agent/actor/task_usage.hpp"
#include "actors/agent/containerizer/containerizer_actor.hpp"
#include "actors/agent/host/host_check.hpp"
#include "actors/agent/sandbox/sandbox_keeper_actor.hpp"
#include "actors/agent/tasks/task_statuses.hpp"
#include "actors/session/session_actor.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/validation/framework_message.hpp"

#include <utility>

namespace agora {

namespace {

// -- the host -----------------------------------------------------------------

void report_host(agent_ptr self) {
  session::AgentMessage message;
  *message.mutable_host_condition() = host_condition_of(self);
  send_to_master(self, std::move(message));
}

void host_changed(agent_ptr self, const host_report& report) {
  if (report == self->state.host_health)
    return;
  log_host_change(std::exchange(self->state.host_health, report), report);
  report_host(self);
}

// -- executors ----------------------------------------------------------------

static_assert(agent_limits{}.framework_message_bytes >= framework_message_limit,
              "an agent must pass on each message that a driver accepts");

void message_for_framework(agent_ptr self, const executor_key& from,
                           v1::executor::Call& call) {
  auto& data = *call.mutable_message()->mutable_data();
  if (data.size() > self->state.books().options.limits.framework_message_bytes)
    return;
  session::AgentMessage message;
  auto out = message.mutable_framework_message();
  out->mutable_framework_id()->set_value(from.framework.text());
  out->mutable_executor_id()->set_value(from.executor.text());
  *out->mutable_data() = std::move(data);
  send_to_master(self, std::move(message));
}

void subscribe_executor(agent_ptr self, session_number number,
                        v1::executor::Call& call) {
  auto key = executor_named_in(call);
  auto who = principal_of(self, number);
  auto err = authorize_executor(who, self->state.books().executors.find(key));
  if (err)
    audit_on_agent(self, who, "subscribe_executor", key.executor.text(), err);
  else
    err = self->state.machine->subscribe(key, number, *call.mutable_subscribe(),
                                         now_of(self));
  if (!err)
    return perform(self);
  logfmt::warn("executor refused reason={}", describe(err));
  close_peer(self, number, std::move(err));
}

void update_task(agent_ptr self, const executor_key& from,
                 v1::executor::Call& call) {
  self->state.machine->update(
    from, std::move(*call.mutable_update()->mutable_status()), now_of(self));
  perform(self);
}

void handle_executor(agent_ptr self, session_number number,
                     v1::executor::Call& call) {
  auto& state = self->state;
  if (call.type() == v1::executor::Call::SUBSCRIBE)
    return subscribe_executor(self, number, call);
  auto executor = state.books().executors.by_session(number);
  if (executor == nullptr) {
    close_peer(self, number,
               fail(errc::conflict, "the executor must subscribe first"));
    return;
  }
  auto key = executor->key;
  if (call.type() == v1::executor::Call::MESSAGE)
    message_for_framework(self, key, call);
  else if (call.type() == v1::executor::Call::UPDATE)
    update_task(self, key, call);
}

// -- sessions -----------------------------------------------------------------

void peer_opened(agent_ptr self, const session_up& news,
                 const peer_actor& actor) {
  auto& state = self->state;
  peer opened{actor, news.kind, news.principal};
  if (state.peers.size() >= state.books().options.limits.sessions)
    opened.close(self,
                 fail(errc::limit_reached, "this agent has too many sessions"));
  else
    state.peers.emplace(news.number, std::move(opened));
}

void session_closed(agent_ptr self, const session_down& news) {
  auto& state = self->state;
  if (state.masters.find(news.number)) {
    master_down(self, news);
    return;
  }
  state.peers.erase(news.number);
  state.events.erase(news.number);
  state.machine->session_lost(news.number, now_of(self));
  perform(self);
}

void tick(agent_ptr self) {
  self->state.timer.fired(self->clock().now());
  masters_due(self);
  wake_streams(self);
  self->state.machine->tick(now_of(self));
  perform(self);
}

void take_report(agent_ptr self, tasks_report& report) {
  auto now = now_of(self);
  for (auto& update : report.statuses) {
    if (update.reason() == v1::TaskStatus::REASON_CONTAINER_LAUNCH_FAILED)
      request_host_check(self);
    self->state.machine->update(report.executor, std::move(update), now);
  }
  perform(self);
}

void stop(agent_ptr self, const agent_stop& why) {
  auto& state = self->state;
  logfmt::info("agent stops reason=\"{}\" tasks={}", why.reason,
               state.books().tasks.size());
  if (state.attached) {
    session::AgentToMaster body;
    body.add_messages()->mutable_detach()->set_reason(why.reason);
    send_body(self, state.masters.to_leader(), body);
  }
  // Not the normal reason, which linked actors ignore: its children end too.
  self->quit(caf::exit_reason::user_shutdown);
}

void stop_tasks(agent_ptr self) {
  logfmt::info("agent stops its tasks tasks={}",
               self->state.books().tasks.size());
  self->send(self->state.containers, csi_shutdown{});
  self->state.machine->stop_tasks(now_of(self));
  report_host(self);
}

/// A flush follows every change, so it also advances a shutdown.
void flush_or_stop(agent_ptr self) {
  const auto& shutdown = self->state.books().shutdown;
  if (shutdown) {
    self->state.machine->continue_stopping(self->state.attached, now_of(self));
    perform(self);
  }
  flush_agent(self);
  if (shutdown && shutdown->at == host_shutdown::step::done)
    stop(self, {host_shutdown::reason});
}

void spawn_children(agent_ptr self) {
  auto& state = self->state;
  auto& options = state.books().options;
  auto keeper = [&] {
    return state.seams.file_threads
             ? self->spawn<caf::linked + caf::detached>(sandbox_keeper,
                                                        state.seams.files)
             : self->spawn<caf::linked>(sandbox_keeper, state.seams.files);
  };
  containerizer_options with;
  with.work_dir = options.work_dir;
  with.gc = options.gc;
  with.fetcher = options.fetcher;
  with.own_user = state.seams.own_user;
  with.clock = state.seams.clock;
  with.output = options.output;
  with.host = state.seams.containers;
  with.emulate_networks = state.seams.emulate_networks;
  with.csi = state.seams.csi;
  with.has_threads = state.seams.file_threads;
  with.ip = options.ip;
  with.lends = options.lends;
  with.lend_after = options.lend_after;
  for (const auto& one : options.info.resources())
    if (one.name() == "mem")
      with.mem += one.scalar().value();
  with.use_interval = options.use_interval;
  with.agent = self->address();
  with.disks = state.seams.file_threads ? state.seams.disks : nullptr;
  with.files = state.seams.files;
  with.is_secure = options.guard != nullptr;
  sandbox_keepers keepers;
  keepers.maker = keeper();
  keepers.fetcher = state.seams.file_threads ? keeper() : keepers.maker;
  keepers.janitor = state.seams.file_threads ? keeper() : keepers.maker;
  if (state.seams.network)
    state.seams.network->spawn_actors(self->system());
  state.containers
    = self->spawn<caf::linked>(containerizer, std::move(with),
                               state.seams.make_launcher, std::move(keepers));
  if (const auto& network = state.seams.network) {
    // The containerizer's last jobs may still withdraw rules.
    state.containers->attach_functor([network] {
      network->stop_actors();
    });
    network->start([address = self->address()] {
      if (auto alive = caf::actor_cast<caf::actor>(address))
        caf::anon_send(alive, caf::flush_atom::value);
    });
  }
  if (state.seams.transfers)
    state.seams.transfers->start(
      [address = self->address(), has_news = state.transfers.has_news] {
        *has_news = true;
        if (auto alive = caf::actor_cast<caf::actor>(address))
          caf::anon_send(alive, caf::flush_atom::value);
      });
  if (!state.seams.check_host)
    return;
  state.host_health = unchecked_host(state.books().options.info);
  state.host = self->spawn<caf::linked + caf::detached>(
    host_monitor, agent_actor{self}, state.seams.check_host);
}

} // namespace

agent_actor::behavior_type agent(agent_ptr self, agent_options options,
                                 agent_seams seams, agent_checkpoint stored,
                                 const std::string& random) {
  auto& state = self->state;
  state.outbox = agent_outbox{options.limits.body_bytes};
  state.ended = ended_sandboxes{options.limits.ended_sandboxes};
  state.machine.emplace(std::move(options), seams.random_bytes());
  state.seams = std::move(seams);
  spawn_children(self);
  for (auto& record : stored.statuses)
    stream_of(self, framework_id{record.framework_id()}).recover(record);
  state.machine->recover(std::move(stored), random, state.seams.boot_id,
                         now_of(self));
  perform(self);
  for (const auto& [id, framework] : state.books().frameworks)
    state.owners.note(framework);
  request_host_check(self);
  return {
    [self](const session_up& news, const session_actor& session) {
      if (news.kind == session::AGENT)
        master_up(self, news, session);
      else
        peer_opened(self, news, session);
    },
    [self](const session_up& news, const peer_actor& client) {
      peer_opened(self, news, client);
    },
    [self](const session_down& news) {
      session_closed(self, news);
    },
    [self](const dial_failed& news) {
      self->state.masters.not_reached(news);
    },
    [self](session_number number, session::MasterToAgent& body) {
      for (auto& what : *body.mutable_messages())
        if (what.has_leadership())
          master_said(self, number, what.leadership());
        else if (number == self->state.masters.leader().number)
          handle_master(self, what);
    },
    [self](session_number number, session::ExecutorToAgent& body) {
      for (auto& call : *body.mutable_calls())
        handle_executor(self, number, call);
    },
    [self](session_number number, session::ToolRequests& body) {
      answer_tool(self, number, body);
    },
    [self](tasks_report& report) {
      take_report(self, report);
    },
    [self](const task_unstarted& news) {
      self->state.machine->unstarted(news.task);
      perform(self);
    },
    [self](const container_events& news) {
      for (auto& event : news.events) {
        if (std::holds_alternative<container_failed>(event))
          request_host_check(self);
        self->state.machine->process_changed(event, now_of(self));
      }
      perform(self);
    },
    [self](session::UnrequestedDisk& report) {
      // Masters remember retained volumes, so each session gets one empty
      // report.
      const auto& leader = self->state.masters.leader();
      if (!report.uses().empty())
        self->state.told_no_disk = {};
      else if (std::exchange(self->state.told_no_disk, leader) == leader)
        return;
      session::AgentMessage message;
      *message.mutable_unrequested_disk() = std::move(report);
      send_to_master(self, std::move(message));
    },
    [self](csi_message& report) {
      self->state.csi_report.set_external_volumes(std::move(report.bytes));
      if (self->state.attached)
        send_to_master(self, self->state.csi_report);
    },
    [self](session::TaskImagePull& report) {
      session::AgentMessage message;
      *message.mutable_image_pull() = std::move(report);
      send_to_master(self, std::move(message));
    },
    [self](const use_report& report) {
      forward_use(self, report);
    },
    [self](session::Lending& report) {
      *self->state.lending_report.mutable_lending() = std::move(report);
      if (self->state.attached)
        send_to_master(self, self->state.lending_report);
    },
    [self](const host_report& report) {
      host_changed(self, report);
    },
    [self](const check_report& report) {
      self->state.machine->checked(report, now_of(self));
      perform(self);
    },
    [self](const agent_stop& why) {
      if (why.stops_tasks)
        stop_tasks(self);
      else
        stop(self, why);
    },
    [self](get_agent_status) {
      auto& now = self->state;
      auto& identity = now.books().identity;
      return agent_status{identity.uid(),
                          now.books().id(),
                          identity.cluster_id(),
                          identity.incarnation(),
                          now.attached,
                          now.books().tasks.size(),
                          now.books().executors.processes(),
                          now.masters.size()};
    },
    [self](caf::tick_atom) {
      tick(self);
    },
    [self](caf::flush_atom) {
      flush_or_stop(self);
    },
  };
}

} // namespace agora
