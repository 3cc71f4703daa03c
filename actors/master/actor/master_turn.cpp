// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/actor/master_turn.hpp"

#include "actors/master/actor/master_access.hpp"
#include "actors/master/actor/master_tools.hpp"
#include "actors/master/tasks/spare_updates.hpp"
#include "runtime/base/logfmt.hpp"

#include <algorithm>
#include <iterator>

namespace agora {

namespace {

using namespace std::chrono_literals;

/// The log answers at once, but if it has to read from a disk that is stuck.
constexpr auto log_timeout = 60s;

/// The allocator answers when it has planned.
constexpr auto allocator_timeout = 30s;

/// Given to the log at once.
constexpr size_t entries_per_proposal = 4'096;
constexpr size_t bytes_per_proposal = size_t{8} << 20;

void schedule_tick(master_ptr self) {
  auto& leading = *self->state.leading;
  auto next = leading.machine.next_deadline();
  if (!next)
    return;
  auto at = std::max(*next, self->clock().now() + master_tick_pause);
  if (leading.timer.arm(at))
    self->scheduled_send(self, at, caf::tick_atom::value);
}

template <class Body, class Message, class Slot>
void send_all(master_ptr self,
              std::map<session_number, std::vector<Message>>& messages,
              Slot slot) {
  for (auto& [number, list] : messages) {
    auto found = self->state.sessions.find(number);
    if (found == self->state.sessions.end())
      continue; // It has ended; its peer will come back and ask.
    pack_bodies<Body>(std::move(list), slot, [&](Body& body) {
      found->second.remote.send(self, body);
      if constexpr (std::is_same_v<Message, v1::scheduler::Event>)
        spare_updates::collect(body);
    });
  }
}

void proposal_refused(master_ptr self, master_leadership& leading,
                      const caf::error& reason) {
  leading.proposing = false;
  // The log is full, or hands over and knows soon to whom. It tells that it has
  // moved on by handing out what it has committed; its store, which may be
  // behind, does not tell.
  if (reason == errc::limit_reached || reason == errc::conflict) {
    if (!std::exchange(leading.retrying, true))
      self->delayed_send(self, master_tick_pause, caf::flush_atom::value);
    return;
  }
  if (reason != errc::not_leader)
    return end_node(self, reason);
  // What is missing in the log now must not be followed by anything.
  logfmt::warn("log does not lead any more unproposed={}",
               leading.unproposed.size());
  leading.deposed = true;
  leading.unproposed.clear();
}

/// Calls `deliver(machine, result<Answer>)`, unless the leadership ends first.
template <class Answer, class Question, class Deliver>
void query_allocator(master_ptr self, Question question, Deliver deliver) {
  auto& leading = *self->state.leading;
  auto take = [self, deliver = std::move(deliver),
               since = leading.number](result<Answer> answer) {
    if (same_leadership(self, since) == nullptr)
      return;
    deliver(machine_at_now(self), std::move(answer));
    schedule_flush(self);
  };
  self->request(leading.allocator, allocator_timeout, std::move(question))
    .then([take](Answer& answer) { take(std::move(answer)); },
          [take](caf::error& reason) { take(std::move(reason)); });
}

void ask_allocator(master_ptr self, master_outbox::allocator_query query) {
  auto number = query.session;
  auto request = std::move(query.request);
  if (const auto& asked = request.explain_framework();
      request.has_explain_framework())
    return query_allocator<session::FrameworkExplanation>(
      self,
      explain_framework{id_of<framework_id>(asked.framework_id()),
                        asked.role()},
      [number, id = request.id()](master_machine& machine, auto answer) {
        machine.explained(number, id, std::move(answer));
      });
  if (query.demand)
    return query_allocator<demand_preview>(
      self,
      preview_demand{
        id_of<framework_id>(request.preview_demand().framework_id()),
        query.demand},
      [number, request](master_machine& machine, auto answer) {
        machine.previewed(number, request, std::move(answer));
      });
  query_allocator<share_report>(
    self, get_shares{},
    [number, request](master_machine& machine, auto answer) {
      machine.shares_known(number, request, std::move(answer));
    });
}

void request_drain(master_ptr self, session_number number) {
  auto found = self->state.sessions.find(number);
  if (found == self->state.sessions.end())
    return;
  found->second.remote.await_drain(
    self, [self, number, since = self->state.leading->number] {
      if (same_leadership(self, since) == nullptr)
        return;
      machine_at_now(self).session_drained(number);
      schedule_flush(self);
    });
}

void finish_responses(master_ptr self, session_number number, std::vector<session::ToolResponse>& responses) {
  restrict_responses(self, number, responses);
  auto found = self->state.sessions.find(number);
  if (found != self->state.sessions.end())
    for (const auto& response : responses)
      found->second.requests.end(response.id(), self->clock().now());
}

void send_outbox(master_ptr self, master_outbox& out) {
  auto& state = self->state;
  send_all<session::MasterToAgent>(self, out.agents, [](auto& body) {
    return body.mutable_messages();
  });
  send_all<session::MasterToScheduler>(self, out.key_roles, [](auto& body) {
    return body.mutable_roles();
  });
  send_all<session::MasterToScheduler>(self, out.schedulers, [](auto& body) {
    return body.mutable_events();
  });
  send_all<session::MasterToScheduler>(self, out.refused_calls, [](auto& body) {
    return body.mutable_refused();
  });
  send_all<session::MasterToScheduler>(self, out.updated, [](auto& body) {
    return body.mutable_updated();
  });
  // A change comes before the answer to what has made it.
  send_all<session::MasterToScheduler>(self, out.state_changes, [](auto& body) {
    return body.mutable_state_changes();
  });
  send_all<session::MasterToScheduler>(self, out.state_answers, [](auto& body) {
    return body.mutable_state_answers();
  });
  for (auto& [number, responses] : out.tools)
    finish_responses(self, number, responses);
  send_all<session::ToolResponses>(self, out.tools, [](auto& body) {
    return body.mutable_responses();
  });
  for (auto number : out.drains)
    request_drain(self, number);
  for (auto& query : out.queries)
    ask_allocator(self, std::move(query));
  for (auto& [number, reason] : out.closes) {
    auto found = state.sessions.find(number);
    if (found == state.sessions.end())
      continue;
    found->second.ending = true;
    found->second.remote.close(self, reason);
  }
}

} // namespace

master_leadership* same_leadership(master_ptr self, uint64_t number) {
  auto* leading = self->state.leading.get();
  return leading != nullptr && leading->number == number ? leading : nullptr;
}

bool is_acting(master_ptr self) {
  auto* leading = self->state.leading.get();
  return leading != nullptr && !leading->deposed;
}

master_machine& machine_at_now(master_ptr self) {
  auto& state = self->state;
  auto& machine = state.leading->machine;
  machine.at(self->clock().now(), state.clock());
  return machine;
}

void schedule_flush(master_ptr self) {
  if (std::exchange(self->state.flushing, true))
    return;
  self->send(self, caf::flush_atom::value);
}

void propose_next(master_ptr self) {
  auto& leading = *self->state.leading;
  if (leading.deposed || leading.proposing || leading.unproposed.empty())
    return;
  log_proposal proposal;
  proposal.term = leading.machine.context().own_epoch.term;
  size_t bytes = 0;
  for (auto& payload : leading.unproposed) {
    if (proposal.payloads.size() == entries_per_proposal
        || (bytes > 0 && bytes + payload.size() > bytes_per_proposal))
      break;
    bytes += payload.size();
    proposal.payloads.push_back(payload);
  }
  auto count = proposal.payloads.size();
  auto since = leading.number;
  leading.proposing = true;
  leading.proposing_since = self->clock().now();
  // No timer: each would wake the thread of CAF's clock. If the log ends, so
  // does this actor, and flush looks whether it hangs.
  self->request(self->state.log, caf::infinite, std::move(proposal))
    .then(
      [self, count, since](uint64_t first) {
        auto* asked = same_leadership(self, since);
        if (asked == nullptr)
          return;
        if (!std::exchange(asked->proposed, true))
          asked->machine.expect_own_from(first);
        asked->proposing = false;
        auto& queue = asked->unproposed;
        queue.erase(queue.begin(),
                    queue.begin() + static_cast<std::ptrdiff_t>(count));
        propose_next(self);
      },
      [self, since](const caf::error& reason) {
        if (auto* asked = same_leadership(self, since))
          proposal_refused(self, *asked, reason);
      });
}

void flush(master_ptr self) {
  auto& state = self->state;
  state.flushing = false;
  if (!state.leading)
    return; // It has stepped down meanwhile.
  auto& leading = *state.leading;
  leading.retrying = false;
  leading.unflushed_bytes = 0;
  if (leading.proposing
      && self->clock().now() - leading.proposing_since >= log_timeout)
    return end_node(self, fail(errc::timeout, "the log does not answer: its "
                                              "disk hangs"));
  auto out = leading.machine.take_outbox();
  if (leading.deposed)
    return;
  if (!out.allocations.empty())
    self->send(leading.allocator,
               allocation_changes{std::move(out.allocations)});
  send_audit(self, out);
  auto payloads = leading.machine.stamp(std::move(out.proposals));
  std::move(payloads.begin(), payloads.end(),
            std::back_inserter(leading.unproposed));
  propose_next(self);
  send_outbox(self, out);
  if (!out.state_reads.empty())
    take_state_reads(self, std::move(out.state_reads));
  schedule_tick(self);
}

void end_node(master_ptr self, status why) {
  logfmt::critical("master cannot go on reason=\"{}\"", describe(why));
  if (self->state.on_failure)
    self->state.on_failure(why);
  self->quit(std::move(why));
}

void send_responses(master_ptr self, session_number number,
                    std::vector<session::ToolResponse> responses) {
  finish_responses(self, number, responses);
  auto found = self->state.sessions.find(number);
  if (found != self->state.sessions.end())
    send_bodies<session::ToolResponses>(self, found->second.remote,
                                        std::move(responses), [](auto& body) {
                                          return body.mutable_responses();
                                        });
}

} // namespace agora
