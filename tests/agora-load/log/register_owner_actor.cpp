// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/log/register_owner_actor.hpp"

#include "actors/session/session_actor.hpp"
#include "runtime/base/logfmt.hpp"

#include <utility>

namespace agora::load {

namespace {

using namespace std::chrono_literals;
using owner_self = register_owner_actor::stateful_pointer<register_owner_state>;

/// The log answers at once: these are for an actor that has died, and for a
/// new member that has to catch up.
constexpr auto log_timeout = 60s;

/// Until a proposal that the log had no room for is tried again.
constexpr auto retry_pause = 2ms;

/// Changes of the state in one message to the log.
constexpr size_t bytes_per_applied = size_t{4} << 20;

void end_member(owner_self self, status why) {
  if (self->state.on_failure)
    self->state.on_failure(why);
  self->quit(std::move(why));
}

void send_answers(owner_self self) {
  auto& state = self->state;
  for (auto& [number, body] : state.desk.take_answers()) {
    auto found = state.sessions.find(number);
    if (found != state.sessions.end())
      send_body(self, found->second.actor, body);
  }
}

void schedule_flush(owner_self self) {
  if (!std::exchange(self->state.flushing, true))
    self->send(self, caf::flush_atom::value);
}

void propose(owner_self self) {
  auto& state = self->state;
  auto proposal = state.desk.next_proposal();
  if (!proposal)
    return;
  auto term = proposal->term;
  // It is linked: who is not answered has ended, too.
  self->request(state.log, caf::infinite, std::move(*proposal))
    .then(
      [self, term](uint64_t) {
        auto& now = self->state;
        if (!now.desk.leads() || now.standing.term != term)
          return;
        now.desk.proposed();
        propose(self);
      },
      [self, term](const caf::error& reason) {
        auto& now = self->state;
        if (!now.desk.leads() || now.standing.term != term)
          return;
        if (reason == errc::limit_reached || reason == errc::conflict) {
          now.desk.postponed();
          if (!std::exchange(now.flushing, true))
            self->delayed_send(self, retry_pause, caf::flush_atom::value);
          return;
        }
        // It says soon who leads; until then nothing may follow.
        if (reason != errc::not_leader)
          end_member(self, reason);
      });
}

// -- standing -----------------------------------------------------------------

session::MasterToScheduler leadership_body(const register_owner_state& state) {
  session::MasterToScheduler body;
  auto& news = *body.mutable_leadership();
  auto leads = state.desk.leads();
  news.set_leads(leads);
  news.set_leader(leads ? state.own_address : state.standing.leader);
  if (leads) {
    news.mutable_epoch()->set_generation(1);
    news.mutable_epoch()->set_term(state.standing.term);
  }
  return body;
}

void tell_session(owner_self self,
                  const register_owner_state::session_entry& session) {
  if (session.kind == session::SCHEDULER)
    send_body(self, session.actor, leadership_body(self->state));
}

void take(owner_self self, log_leadership& note) {
  auto& state = self->state;
  auto led = state.desk.leads();
  auto same = led && note.leads && note.term == state.standing.term;
  state.standing = std::move(note);
  if (same)
    return;
  if (led) {
    // What they have asked for may be committed or not.
    state.desk.follow();
    for (auto& [number, session] : state.sessions)
      self->send(session.actor,
                 session_close{fail(errc::not_leader,
                                    "this member does not lead any more")});
    state.sessions.clear();
  }
  if (state.standing.leads)
    state.desk.lead(state.standing.term);
  logfmt::info("log member {} term={}",
               state.standing.leads ? "leads" : "follows", state.standing.term);
  node_standing standing;
  standing.cluster_id = state.standing.cluster_id;
  if (state.standing.leads)
    standing.own_epoch = {1, state.standing.term};
  self->send(state.gateway, std::move(standing));
  for (auto& [number, session] : state.sessions)
    tell_session(self, session);
}

// -- what is committed --------------------------------------------------------

void take(owner_self self, const committed_entries& committed) {
  auto& state = self->state;
  write_batch changes;
  uint64_t unsent = 0;
  for (auto& entry : committed.entries) {
    if (auto bad = state.desk.apply(*entry, changes))
      return end_member(self, std::move(bad));
    unsent = entry->index;
    if (changes.bytes() < bytes_per_applied)
      continue;
    self->send(state.log,
               entries_applied{entry->index, std::exchange(changes, {})});
    unsent = 0;
  }
  // Who waits for an answer comes first.
  send_answers(self);
  if (unsent != 0)
    self->send(state.log, entries_applied{unsent, std::move(changes)});
}

// -- the run's own questions --------------------------------------------------

void answer_tool(owner_self self, session_number number,
                 session::ToolResponse response) {
  auto found = self->state.sessions.find(number);
  if (found == self->state.sessions.end())
    return;
  session::ToolResponses body;
  *body.add_responses() = std::move(response);
  send_body(self, found->second.actor, body);
}

void refuse_tool(owner_self self, session_number number, uint64_t id,
                 const status& why) {
  session::ToolResponse response;
  response.set_id(id);
  auto& error = *response.mutable_error();
  error.set_code(to_string(code_of(why)));
  error.set_text(text_of(why));
  if (code_of(why) == errc::not_leader)
    error.set_leader(self->state.standing.leader);
  answer_tool(self, number, std::move(response));
}

template <class Answer, class Question, class Take>
void ask_log(owner_self self, session_number number, uint64_t id,
             Question question, Take take) {
  self->request(self->state.log, log_timeout, std::move(question))
    .then(
      [self, number, id, take](Answer& answer) {
        session::ToolResponse response;
        response.set_id(id);
        take(response, answer);
        answer_tool(self, number, std::move(response));
      },
      [self, number, id](const caf::error& reason) {
        refuse_tool(self, number, id, reason);
      });
}

void from_tool(owner_self self, session_number number,
               session::ToolRequest& request) {
  if (!self->state.desk.leads())
    return refuse_tool(self, number, request.id(),
                       fail(errc::not_leader, "this member does not lead"));
  if (request.has_get_masters())
    return ask_log<session::MasterList>(
      self, number, request.id(), get_log_members{},
      [](session::ToolResponse& response, session::MasterList& members) {
        response.mutable_masters()->Swap(&members);
      });
  if (request.has_change_masters())
    return ask_log<session::Done>(
      self, number, request.id(), std::move(*request.mutable_change_masters()),
      [](session::ToolResponse& response, session::Done&) {
        response.mutable_done();
      });
  refuse_tool(self, number, request.id(),
              fail(errc::invalid_argument,
                   "a member of a measured log answers only get_masters and "
                   "change_masters"));
}

} // namespace

register_owner_actor::behavior_type register_owner(owner_self self,
                                                   register_owner_begin begin) {
  auto& state = self->state;
  state.own_address = std::move(begin.own_address);
  state.on_failure = std::move(begin.on_failure);
  auto beside = begin.companions(register_owner_actor{self});
  self->link_to(beside.log);
  state.log = std::move(beside.log);
  state.gateway = std::move(beside.gateway);
  return {
    [self](const session_up& up, const session_actor& actor) {
      auto& session = self->state.sessions[up.number];
      session = {actor, up.kind};
      tell_session(self, session);
    },
    [self](const session_down& down) {
      self->state.sessions.erase(down.number);
      self->state.desk.forget(down.number);
    },
    [self](session_number number, session::SchedulerToMaster& body) {
      if (!self->state.desk.leads())
        return;
      self->state.desk.take(number, body);
      schedule_flush(self);
    },
    [self](session_number number, session::ToolRequests& body) {
      for (auto& request : *body.mutable_requests())
        from_tool(self, number, request);
    },
    [self](const committed_entries& committed) {
      take(self, committed);
    },
    [](const state_installed& installed) {
      logfmt::info("log member has a new state index={}", installed.index);
    },
    [self](log_leadership& note) {
      take(self, note);
    },
    [self](caf::flush_atom) {
      self->state.flushing = false;
      propose(self);
      send_answers(self);
    },
  };
}

} // namespace agora::load
