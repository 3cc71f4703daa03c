// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/actor/body_intake.hpp"

#include "actors/master/actor/master_turn.hpp"
#include "runtime/base/logfmt.hpp"

#include <chrono>
#include <string>
#include <utility>

namespace agora {

namespace {

constexpr std::chrono::seconds backlog_warning_pause{10};

/// The leader's backlog: enough to keep disks and network busy. More would
/// only take the masters longer between two heartbeats.
constexpr size_t backlog_entries = 4'096;
constexpr size_t backlog_bytes = size_t{2} << 20;

size_t unapplied_entries(const master_machine& machine) {
  return machine.in_flight() + machine.context().out.proposals.size();
}

/// The log may fill up this far when calls would otherwise be dropped.
/// @param times How many times the limits the log may hold.
bool is_log_full(const master_machine& machine, size_t times = 1) {
  const auto& limits = machine.settings();
  return unapplied_entries(machine) > times * limits.proposals_limit
         || machine.in_flight_bytes() > times * limits.proposals_bytes;
}

bool is_log_behind(const master_leadership& leading) {
  const auto& machine = leading.machine;
  return unapplied_entries(machine) > backlog_entries
         || machine.in_flight_bytes() + leading.unflushed_bytes > backlog_bytes
         || is_log_full(machine);
}

bool must_wait(const master_leadership& leading) {
  return !leading.bodies.empty() || is_log_behind(leading);
}

std::optional<std::string> pop_body(master_leadership& leading,
                                    session_number number) {
  auto body = leading.bodies.pop(number);
  leading.machine.overload().waiting_bytes = leading.bodies.bytes();
  return body;
}

void shed_session(master_ptr self, session_number number, const status& why) {
  while (pop_body(*self->state.leading, number)) {
  }
  auto& session = self->state.sessions.at(number);
  session.ending = true;
  session.remote.close(self, why);
}

void deliver_body(master_ptr self, session_number number,
                  const std::string& bytes) {
  const auto& sender = self->state.sessions.at(number);
  if (sender.ending)
    return;
  if (sender.remote.kind() == session::AGENT) {
    if (session::AgentToMaster body; body.ParsePartialFromString(bytes))
      return machine_at_now(self).from_agent(number, body);
  } else if (session::SchedulerToMaster body;
             body.ParsePartialFromString(bytes)) {
    return machine_at_now(self).from_scheduler(number, body);
  }
  // Only a body from within this process has not passed a parser before.
  shed_session(self, number,
               fail(errc::invalid_argument, "a call cannot be parsed"));
}

/// @pre A body waits.
void deliver_next_body(master_ptr self) {
  auto& leading = *self->state.leading;
  auto number = leading.bodies.next_session();
  if (auto body = pop_body(leading, number)) {
    leading.unflushed_bytes += body->size();
    deliver_body(self, number, *body);
  }
}

void warn_of_backlog(master_ptr self) {
  auto& leading = *self->state.leading;
  auto now = self->clock().now();
  // Any burst of launches makes some bodies wait.
  if (leading.bodies.bytes() < self->state.settings.waiting_bodies_bytes / 4
      || now < leading.next_backlog_warning)
    return;
  leading.next_backlog_warning = now + backlog_warning_pause;
  logfmt::warn("calls wait for the log in_flight={} bytes={} waiting={}",
               leading.machine.in_flight(), leading.machine.in_flight_bytes(),
               leading.bodies.bytes());
}

void defer_body(master_ptr self, session_number number, std::string body) {
  auto& leading = *self->state.leading;
  leading.bodies.push(number, std::move(body));
  warn_of_backlog(self);
  auto& figures = leading.machine.overload();
  figures.waiting_bytes = leading.bodies.bytes();
  ++figures.delayed_bodies;
  while (leading.bodies.bytes() > self->state.settings.waiting_bodies_bytes) {
    // A longer backlog is better than a session's lost calls.
    if (!is_log_full(leading.machine)) {
      deliver_next_body(self);
      continue;
    }
    auto largest = leading.bodies.largest_session();
    logfmt::warn("master overloaded session={}", largest);
    ++figures.closed_sessions;
    shed_session(
      self, largest,
      fail(errc::limit_reached, "the master's log does not keep up"));
  }
}

} // namespace

void take_body(master_ptr self, session_number number,
               session::AgentToMaster& body) {
  auto& leading = *self->state.leading;
  if (must_wait(leading)) {
    defer_body(self, number, body.SerializePartialAsString());
  } else {
    leading.unflushed_bytes += body.ByteSizeLong();
    machine_at_now(self).from_agent(number, body);
  }
  schedule_flush(self);
}

void take_body(master_ptr self, session_number number,
               session::SchedulerToMaster& body) {
  schedule_flush(self);
  if (auto& leading = *self->state.leading; !must_wait(leading)) {
    leading.unflushed_bytes += body.ByteSizeLong();
    return machine_at_now(self).from_scheduler(number, body);
  }
  // A heartbeat proposes nothing, and a late one would depose the scheduler.
  if (body.heartbeat()) {
    session::SchedulerToMaster heartbeat;
    heartbeat.set_heartbeat(true);
    machine_at_now(self).from_scheduler(number, heartbeat);
    body.clear_heartbeat();
  }
  if (body.ByteSizeLong() > 0)
    defer_body(self, number, body.SerializePartialAsString());
}

void resume_bodies(master_ptr self) {
  if (!is_acting(self))
    return;
  auto& leading = *self->state.leading;
  while (!leading.bodies.empty() && !is_log_behind(leading)) {
    deliver_next_body(self);
    schedule_flush(self);
  }
}

void finish_bodies(master_ptr self, session_number number) {
  auto& leading = *self->state.leading;
  // An agent sends everything again. A framework may have left after a TEARDOWN
  // or a KILL, so its calls may overdraw the log's limits.
  auto is_agent
    = self->state.sessions.at(number).remote.kind() == session::AGENT;
  size_t dropped = 0;
  while (auto body = pop_body(leading, number))
    if (is_agent || is_log_full(leading.machine, 2))
      ++dropped;
    else
      deliver_body(self, number, *body);
  if (dropped > 0 && !is_agent)
    logfmt::warn("calls dropped with their session session={} bodies={}",
                 number, dropped);
}

} // namespace agora
