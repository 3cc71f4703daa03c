// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/framework_driver_actor.hpp"

#include "actors/scheduler/driver_masters.hpp"
#include "actors/session/peer.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/workers/runtime_report.hpp"

#include <algorithm>
#include <memory>
#include <random>
#include <utility>

namespace agora {

namespace {

using self_ptr = framework_driver_ptr;
using open_body = framework_driver_state::open_body;
using v1::scheduler::Call;
using v1::scheduler::Event;

/// Bodies leave when the mailbox is empty of what came before, so that calls
/// and acknowledgements that belong together travel together.
void schedule_flush(self_ptr self) {
  auto& state = self->state;
  if (state.flush_scheduled
      || !(state.machine->has_calls() || state.desk->has_requests()))
    return;
  state.flush_scheduled = true;
  self->send(self, caf::tick_atom::value);
}

void proceed(self_ptr self);

void probe_session(self_ptr self) {
  auto& state = self->state;
  auto leader = state.masters.to_leader();
  if (!leader || !state.backlog.take_probe())
    return;
  await_drain(self, leader, [self, asked = state.masters.leader()] {
    if (self->state.masters.leader() != asked)
      return;
    self->state.backlog.drained();
    probe_session(self);
    proceed(self);
  });
}

void flush(self_ptr self) {
  auto& state = self->state;
  state.flush_scheduled = false;
  auto leader = state.masters.to_leader();
  if (!leader)
    return;
  auto send = [&](session::SchedulerToMaster& body) {
    auto wire = body.SerializeAsString();
    self->state.backlog.add(wire.size() + send_backlog::body_weight);
    self->send(leader, session_body{std::move(wire)});
    body.Clear();
  };
  session::SchedulerToMaster body;
  size_t bytes = 0;
  auto make_room = [&](size_t more) {
    if (bytes != 0 && bytes + more > state.limits.body_bytes) {
      send(body);
      bytes = 0;
    }
    bytes += more;
  };
  for (auto& call : state.machine->take_calls()) {
    make_room(call.ByteSizeLong());
    if (call.type() == Call::SUBSCRIBE) {
      body.set_driver(state.desk->client());
      body.set_returns(state.machine->was_subscribed());
      if (state.machine->pipelines_updates())
        body.set_pipelined_updates(true);
      if (!state.machine->key().empty())
        body.set_key(state.machine->key());
    }
    *body.add_calls() = std::move(call);
  }
  for (auto& request : state.desk->take_requests()) {
    make_room(request.ByteSizeLong());
    *body.add_state_requests() = std::move(request);
  }
  if (state.machine->take_heartbeat())
    body.set_heartbeat(true);
  if (bytes != 0 || body.heartbeat())
    send(body);
}

void schedule_tick(self_ptr self) {
  auto& state = self->state;
  auto at = state.machine->next_wakeup();
  for (auto& other : {state.masters.next_deadline(), state.desk->next_wakeup()})
    if (other && (!at || *other < *at))
      at = other;
  if (!at)
    return;
  auto due = std::max(*at, self->clock().now());
  if (state.timer.arm(due))
    self->scheduled_send(self, due, caf::tick_atom::value);
}

/// It has its own tick, so that schedule_tick costs an event no more.
void schedule_runtime_report(self_ptr self) {
  auto due = self->clock().now() + runtime_report_interval;
  self->state.next_runtime_report = due;
  self->scheduled_send(self, due, caf::tick_atom::value);
}

/// The driver sends it, so it leaves while the scheduler is stuck.
void report_runtime(self_ptr self) {
  schedule_runtime_report(self);
  auto leader = self->state.masters.to_leader();
  if (!leader || self->state.backlog.is_full())
    return;
  session::SchedulerToMaster body;
  body.set_runtime(runtime_report().SerializeAsString());
  auto wire = body.SerializeAsString();
  self->state.backlog.add(wire.size() + send_backlog::body_weight);
  self->send(leader, session_body{std::move(wire)});
}

void quit(self_ptr self);

void event_handled(const std::shared_ptr<open_body>& body) {
  if (body && --body->unhandled == 0)
    body->consumed.deliver(caf::unit);
}

/// The scheduler has done with an event, one way or the other.
void event_answered(self_ptr self, const std::shared_ptr<open_body>& body) {
  --self->state.handed;
  event_handled(body);
  proceed(self);
}

/// Hands an event to the scheduler; `body` is the one it came in, if any.
void hand_over(self_ptr self, Event&& event, std::shared_ptr<open_body> body) {
  auto& state = self->state;
  auto type = event.type();
  // Shared, since CAF moves a handler several times, and a Call is large.
  std::shared_ptr<Call> acknowledgement;
  if (auto call = state.machine->acknowledgement_of(event))
    acknowledgement = std::make_shared<Call>(std::move(*call));
  ++state.handed;
  self->request(state.scheduler, state.limits.handler_timeout, std::move(event))
    .then(
      [self, body, acknowledgement] {
        ++self->state.handled;
        if (acknowledgement)
          self->state.machine->acknowledge(std::move(*acknowledgement));
        event_answered(self, body);
      },
      [self, body, type, handled = state.handled](const caf::error& reason) {
        // If it has ended, scheduler_down hears of it.
        if (reason != caf::sec::request_receiver_down)
          logfmt::warn(
            "scheduler did not handle an event type={} reason=\"{}\"", Event::Type_Name(type),
            reason == caf::sec::request_timeout ? "it took too long"
                                                : describe(reason));
        // The parent starts another, unless this one is only slow.
        if (reason == caf::sec::request_timeout
            && self->state.handled == handled
            && self->state.machine->is_managed()) {
          self->state.machine->end(fail(errc::timeout, "the scheduler hangs"));
          return quit(self);
        }
        event_answered(self, body);
      });
}

/// Takes the machine's events, which are from `body` or the driver's own.
void take_events(self_ptr self, const std::shared_ptr<open_body>& body) {
  auto& state = self->state;
  for (auto& event : state.machine->take_events()) {
    if (body)
      ++body->unhandled;
    state.waiting.push_back({std::move(event), body});
  }
}

void hand_over_waiting(self_ptr self) {
  auto& state = self->state;
  if (state.backlog.is_full() && !state.machine->ended())
    return;
  while (!state.waiting.empty()) {
    if (state.scheduler && state.handed >= state.limits.handed_events)
      return;
    auto& [event, body] = state.waiting.front();
    if (state.scheduler)
      hand_over(self, std::move(event), std::move(body));
    else
      event_handled(body); // Nobody is left who would.
    state.waiting.pop_front();
  }
}

/// Has the requests about the state end with the driver.
void end_desk(self_ptr self) {
  auto& state = self->state;
  auto& reason = state.machine->end_reason();
  // The master has said ERROR.
  auto lost = code_of(reason) == errc::conflict;
  state.desk->end(
    lost ? fail(errc::stale_incarnation, text_of(reason))
         : fail(errc::shutting_down, "the framework's driver has ended"));
  state.desk->answer(self->clock().now());
}

void quit(self_ptr self) {
  auto& state = self->state;
  auto reason = state.machine->end_reason();
  end_desk(self);
  if (auto scheduler = std::exchange(state.scheduler, nullptr)) {
    self->demonitor(scheduler.address());
    self->send_exit(scheduler, caf::exit_reason::user_shutdown);
  }
  flush(self); // Its last calls, such as SUPPRESS before it leaves.
  state.masters = {};
  self->quit(std::move(reason));
}

/// Does what the machine wants done after each input.
void proceed(self_ptr self) {
  auto& state = self->state;
  if (auto role = state.machine->take_role();
      role && state.on_role && state.scheduler)
    state.on_role(state.scheduler, *role);
  take_events(self, nullptr);
  hand_over_waiting(self);
  if (auto reason = state.machine->take_close())
    if (auto leader = state.masters.to_leader())
      self->send(leader, session_close{std::move(*reason)});
  if (state.machine->ended()) {
    end_desk(self);
    if (state.handed == 0 || !state.scheduler)
      quit(self);
    return;
  }
  auto now = self->clock().now();
  state.desk->follow(state.machine->subscribed(), now);
  state.desk->answer(now);
  schedule_flush(self);
  schedule_tick(self);
}

/// Has the framework's id kept, or forgotten, if that has changed.
void keep_id(self_ptr self) {
  auto& state = self->state;
  auto& machine = *state.machine;
  auto id = machine.torn_down() ? framework_id{} : machine.id();
  if (!state.keep_id || id == state.kept_id)
    return;
  auto failed = state.keep_id(id);
  if (!failed) {
    state.kept_id = std::move(id);
  } else if (id.empty()) {
    logfmt::warn("id of an ended framework not removed reason=\"{}\"",
                 describe(failed));
  } else {
    machine.take_events(); // The scheduler must not begin.
    machine.end(std::move(failed));
  }
}

/// Tells watchers what has changed, according to `body`.
void tell_watchers(self_ptr self, const std::shared_ptr<open_body>& body) {
  auto& state = self->state;
  for (auto& [watcher, changes] : state.desk->take_news()) {
    ++body->unhandled;
    self->request(watcher, state.limits.handler_timeout, std::move(changes))
      .then(
        [body] {
          event_handled(body);
        },
        [body](const caf::error& reason) {
          if (reason != caf::sec::request_receiver_down)
            logfmt::warn("watcher did not handle changes of the state "
                         "reason=\"{}\"",
                         describe(reason));
          event_handled(body);
        });
  }
}

caf::result<void> receive(self_ptr self, session::MasterToScheduler& events) {
  auto& state = self->state;
  auto body = std::make_shared<open_body>();
  auto now = self->clock().now();
  for (auto& role : events.roles())
    state.machine->role_given(role);
  for (auto& event : *events.mutable_events())
    state.machine->receive(std::move(event), now);
  for (auto& refused : events.refused()) {
    state.machine->refused(refused);
    logfmt::error("call refused by the master type={} code={} reason=\"{}\"",
                  Call::Type_Name(refused.type()),
                  refused.code(), refused.text());
  }
  keep_id(self);
  take_events(self, body);
  state.desk->receive(events, now);
  tell_watchers(self, body);
  if (body->unhandled != 0)
    body->consumed = self->make_response_promise<caf::response_promise>();
  auto answer = body->consumed;
  auto wait = body->unhandled != 0;
  proceed(self);
  if (wait)
    return answer;
  return caf::unit;
}

/// The scheduler has ended: its last words were handled before.
void scheduler_down(self_ptr self, const caf::error& reason) {
  auto& state = self->state;
  state.scheduler = nullptr;
  auto tearing_down = state.machine->tearing_down();
  // What it asked for last was refused because of that.
  auto was_late = tearing_down && code_of(reason) == errc::shutting_down;
  if (reason && reason != caf::exit_reason::normal
      && reason != caf::exit_reason::user_shutdown && !was_late)
    state.machine->end(reason);
  else if (!tearing_down)
    state.machine->end({});
  proceed(self);
}

void begin(self_ptr self, driver_options options,
           const scheduler_factory& factory) {
  auto& state = self->state;
  state.limits = options.limits;
  state.keep_id = std::move(options.keep_id);
  state.on_role = std::move(options.on_role);
  state.kept_id = id_of<framework_id>(options.info.id());
  if (options.reports_runtime)
    schedule_runtime_report(self);
  auto client = options.state_client;
  for (std::random_device entropy; client == 0;)
    client = uint64_t{entropy()} << 32 | entropy();
  state.desk.emplace(client, options.limits);
  state.machine.emplace(std::move(options));
  state.scheduler = factory(self->system(), framework_driver_actor{self});
  self->monitor(state.scheduler);
  self->set_down_handler([self](const caf::down_msg& down) {
    self->state.desk->watcher_down(down.source, self->clock().now());
    auto& scheduler = self->state.scheduler;
    if (scheduler && down.source == scheduler.address())
      scheduler_down(self, down.reason);
    else
      proceed(self);
  });
  self->set_exit_handler([self](const caf::exit_msg& exit) {
    self->state.machine->end(exit.reason);
    quit(self);
  });
}

/// Whether the current message may be answered with an error. To one that is no
/// request, CAF sends it as a message, and an actor quits for that.
bool takes_errors(self_ptr self) {
  return self->current_mailbox_element()->mid.is_request();
}

caf::result<void> call(self_ptr self, v1::scheduler::Call& call) {
  auto type = v1::scheduler::Call::Type_Name(call.type());
  auto refused
    = self->state.machine->call(std::move(call), self->clock().now());
  // A scheduler that does not wait for the answer should see it, too. One that
  // is told to end may have sent it before it knew.
  if (refused)
    logfmt::log(code_of(refused) == errc::shutting_down ? spdlog::level::info
                                                        : spdlog::level::warn,
                "call refused type={} reason=\"{}\"", type, describe(refused));
  proceed(self);
  if (refused && takes_errors(self))
    return refused;
  return caf::unit;
}

template <class T>
caf::result<T> then_proceed(self_ptr self, caf::result<T> answer) {
  proceed(self);
  return answer;
}

void tick(self_ptr self) {
  auto& state = self->state;
  auto now = self->clock().now();
  state.timer.fired(now);
  state.masters.due(now);
  reconsider_foreign(self);
  state.machine->tick(now);
  state.desk->tick(now);
  flush(self);
  if (state.next_runtime_report && now >= *state.next_runtime_report)
    report_runtime(self);
  probe_session(self);
  proceed(self);
}

} // namespace

complete_driver_actor::behavior_type
framework_driver(self_ptr self, driver_options options,
                 scheduler_factory factory, connect_function connect) {
  begin(self, std::move(options), factory);
  if (connect)
    self->state.masters.start([self, connect](std::vector<node_address> named) {
      return connect(self->system(), framework_driver_actor{self},
                     std::move(named));
    });
  return {
    [self](fetch_state& what) {
      return then_proceed(self, self->state.desk->fetch(self, what));
    },
    [self](store_state& what) {
      return then_proceed(self, self->state.desk->store(self, what));
    },
    [self](erase_state& what) {
      return then_proceed(self, self->state.desk->erase(self, what));
    },
    [self](transact_state& what) {
      return then_proceed(self, self->state.desk->transact(self, what));
    },
    [self](list_state& what) {
      return then_proceed(self, self->state.desk->list(self, what));
    },
    [self](watch_state& what, const state_watcher_actor& watcher) {
      return then_proceed(self, self->state.desk->watch(self, what, watcher));
    },
    [self](const unwatch_state& what) {
      auto done = then_proceed(self, self->state.desk->unwatch(self, what));
      return takes_errors(self) ? done : caf::result<void>{caf::unit};
    },
    [self](v1::scheduler::Call& content) {
      return call(self, content);
    },
    [self](const session_up& up, const session_actor& session) {
      master_up(self, up, session);
      proceed(self);
    },
    [self](const session_down& down) {
      master_down(self, down);
      proceed(self);
    },
    [self](session_number number,
           session::MasterToScheduler& events) -> caf::result<void> {
      if (events.has_leadership()) {
        master_said(self, number, events.leadership());
        proceed(self);
      }
      if (number != self->state.masters.leader().number)
        return caf::unit;
      return receive(self, events);
    },
    [self](const dial_failed& failed) {
      self->state.masters.not_reached(failed);
      // One of several may be away.
      if (self->state.masters.size() == 0)
        self->state.machine->dial_failed(failed.reason, self->clock().now());
      proceed(self);
    },
    [self](caf::tick_atom) {
      tick(self);
    },
  };
}

} // namespace agora
