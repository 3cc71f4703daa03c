// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/log/log_client_actor.hpp"

#include "actors/session/session_actor.hpp"

#include <utility>

namespace agora::load {

namespace {

using namespace std::chrono_literals;
using client_self = log_client_actor::stateful_pointer<log_client_state>;

/// Until what was refused is asked again.
constexpr auto refused_pause = 5ms;

/// Requests under way of a client that asks by time: a stall must show, and
/// not fill the memory.
constexpr size_t paced_limit = 16'384;

void schedule_tick(client_self self, log_totals::time_point at) {
  if (!std::exchange(self->state.ticking, true))
    self->scheduled_send(self, at, caf::tick_atom::value);
}

void ask(client_self self) {
  auto& state = self->state;
  if (!state.choice.chosen())
    return;
  auto leader = state.choice.chosen()->number;
  auto now = self->clock().now();
  session::SchedulerToMaster body;
  if (state.pace.interval == 0ms) {
    while (state.book->under_way() < state.pace.outstanding)
      *body.add_state_requests() = state.book->next(now);
  } else {
    for (; state.due <= now; state.due += state.pace.interval)
      if (state.book->under_way() < paced_limit)
        *body.add_state_requests() = state.book->next(state.due);
    schedule_tick(self, state.due);
  }
  if (body.state_requests_size() == 0)
    return;
  state.asked = leader;
  send_body(self, state.sessions.at(leader), body);
}

/// After anything that may have changed who leads.
void look_for_leader(client_self self) {
  auto& state = self->state;
  auto& chosen = state.choice.chosen();
  if (state.asked != 0 && (!chosen || chosen->number != state.asked)) {
    state.totals->lost(state.book->lost());
    state.asked = 0;
  }
  if (chosen)
    state.totals->follow(state.leaders[chosen->number]);
  ask(self);
}

void take_leadership(client_self self, session_number number,
                     const session::Leadership& news) {
  auto& state = self->state;
  state.leaders[number] = news.leader();
  epoch with{news.epoch().generation(), news.epoch().term()};
  state.choice.said(number, news.leads(), with, self->clock().now());
  look_for_leader(self);
}

void take_answers(client_self self, const session::MasterToScheduler& body) {
  auto& state = self->state;
  auto now = self->clock().now();
  auto refused = false;
  for (auto& answer : body.state_answers()) {
    auto outcome = state.book->answered(answer, now);
    if (!outcome.latency)
      continue;
    if (outcome.refused)
      state.totals->refused();
    else
      state.totals->stored(*outcome.latency);
    refused = refused || outcome.refused;
  }
  if (refused)
    schedule_tick(self, now + refused_pause);
  else if (state.pace.interval == 0ms)
    ask(self);
}

} // namespace

log_client_actor::behavior_type log_client(client_self self,
                                           client_settings settings,
                                           uint64_t seed,
                                           std::shared_ptr<log_totals> totals) {
  self->state.book.emplace(settings, seed);
  self->state.totals = std::move(totals);
  return {
    [self](const session_up& up, const session_actor& session) {
      auto& state = self->state;
      if (!state.choice.opened(up.number, up.peer_epoch, self->clock().now()))
        return;
      state.sessions.emplace(up.number, session);
      look_for_leader(self);
    },
    [self](session_number number, const session::MasterToScheduler& body) {
      if (body.has_leadership())
        take_leadership(self, number, body.leadership());
      if (body.state_answers_size() > 0)
        take_answers(self, body);
    },
    [self](const session_down& down) {
      auto& state = self->state;
      state.sessions.erase(down.number);
      state.leaders.erase(down.number);
      state.choice.closed(down.number, self->clock().now());
      look_for_leader(self);
    },
    [](const dial_failed&) {
      // The connector goes on.
    },
    [self](const client_pace& pace) {
      self->state.pace = pace;
      self->state.due = self->clock().now();
      ask(self);
    },
    [self](caf::tick_atom) {
      self->state.ticking = false;
      ask(self);
    },
  };
}

} // namespace agora::load
