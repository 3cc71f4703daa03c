// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/shard/keeper_actor.hpp"

#include "actors/durable/rules.hpp"
#include "actors/session/session_actor.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/words.hpp"

namespace agora::shards {

namespace {

constexpr std::chrono::milliseconds join_pause{100};
constexpr std::chrono::milliseconds refresh_pause{200};

shard_time time_at(keeper_ptr self) {
  auto wall = std::chrono::floor<std::chrono::milliseconds>(
    self->state.options.wall().time_since_epoch());
  return {self->clock().now(), static_cast<uint64_t>(wall.count())};
}

void fail_keeper(keeper_ptr self, const status& why) {
  self->state.leader.reset();
  self->state.options.on_failure(why);
  self->quit(why);
}

void announce(keeper_ptr self, const session_actor& to) {
  const auto& state = self->state;
  Replies body;
  auto& standing = *body.mutable_standing();
  standing.set_shard(state.options.settings.shard);
  standing.set_leads_in(state.leader ? state.term : 0);
  standing.mutable_layout()->Assign(state.options.layout.begin(),
                                    state.options.layout.end());
  send_body(self, to, body);
}

void announce_to_all(keeper_ptr self) {
  for (const auto& [number, caller] : self->state.callers)
    announce(self, caller.session);
}

/// Runs `what` on the machine, unless its term is over by then.
template <class What>
auto in_this_term(keeper_ptr self, What what) {
  return [self, what, term = self->state.term] {
    if (self->state.term != term || !self->state.leader)
      return;
    what(*self->state.leader, time_at(self));
    schedule_flush(self);
  };
}

/// Tells the machine whether the log has done what it asked.
template <class Message>
void ask_log(keeper_ptr self, Message message,
             void (shard_machine::*ended)(bool, shard_time)) {
  auto with_outcome = [&](bool is_done) {
    return in_this_term(self, [=](shard_machine& leader, shard_time now) {
      (leader.*ended)(is_done, now);
    });
  };
  // After a timeout, it would be unknown whether the log has the entries.
  self->request(self->state.beside.log, caf::infinite, std::move(message))
    .then(
      [done = with_outcome(true)](uint64_t) {
        done();
      },
      [refused = with_outcome(false)](const caf::error&) {
        refused();
      });
}

void ask_peer(keeper_ptr self, Request request, uint64_t term) {
  auto done = [keeper = caf::actor_cast<caf::actor_addr>(self), term,
               shard = request.shard()](Answer answer) {
    if (auto alive = caf::actor_cast<keeper_actor>(keeper))
      caf::anon_send(alive, peer_answer{term, shard, std::move(answer)});
  };
  self->send(self->state.beside.caller, asked{std::move(request), done});
}

void wake_at(keeper_ptr self, keeper_state::time_point when) {
  if (self->state.timer.arm(when))
    self->scheduled_send(self, when, caf::tick_atom::value);
}

void refresh_view(keeper_ptr self) {
  auto& state = self->state;
  if (auto now = self->clock().now(); now >= state.refreshes_at) {
    state.refreshes_at = now + refresh_pause;
    auto stored = view_of(*state.options.storage);
    if (!stored)
      return fail_keeper(self, stored.error());
    state.leader->state().refresh(std::move(*stored));
  }
  wake_at(self, state.refreshes_at);
}

void carry_out_orders(keeper_ptr self) {
  auto& state = self->state;
  auto orders = state.leader->take_orders(time_at(self));
  if (!orders)
    return fail_keeper(self, orders.error());
  if (!orders->proposal.empty())
    ask_log(self, log_proposal{{std::move(orders->proposal)}, state.term},
            &shard_machine::proposed);
  if (orders->asks_for_barrier)
    ask_log(self, read_barrier{}, &shard_machine::barrier_ended);
  if (orders->batch) {
    orders->batch->set_number(++state.last_batch);
    self->send(state.options.worker, std::move(*orders->batch),
               outcome_receiver{self});
  }
  send_replies(self, std::move(orders->replies));
  for (auto& delivery : orders->deliveries)
    ask_peer(self, std::move(delivery), state.term);
  wake_at(self, orders->wake_at);
  if (state.leader->state().awaits_store())
    refresh_view(self);
}

void act(keeper_ptr self) {
  auto& state = self->state;
  auto now = self->clock().now();
  if (state.backup && state.backup->expires_at <= now)
    state.backup.reset();
  if (state.backup)
    wake_at(self, state.backup->expires_at);
  if (state.joins_at && *state.joins_at <= now) {
    state.joins_at.reset();
    Request request;
    request.set_shard(state.options.settings.shard);
    *request.mutable_join() = state.options.join;
    ask_peer(self, std::move(request), 0);
  }
  if (state.joins_at)
    wake_at(self, *state.joins_at);
  if (state.leader)
    carry_out_orders(self);
}

void stop_leading(keeper_ptr self) {
  auto& state = self->state;
  state.term = 0;
  if (!state.leader)
    return;
  state.leader.reset();
  // Outcomes of the running batch are for that machine.
  ++state.last_batch;
  logfmt::info("shard leadership ends");
  announce_to_all(self);
}

/// A follower keeps nothing in memory, so the store must first catch up.
void begin_leading(keeper_ptr self) {
  self->request(self->state.beside.log, log_timeout, freeze_state{})
    .then(
      [self, term = self->state.term](const frozen_state&) {
        auto& state = self->state;
        if (state.term != term)
          return;
        auto stored = view_of(*state.options.storage);
        if (!stored)
          return fail_keeper(self, stored.error());
        state.leader = std::make_unique<shard_machine>(
          state.options.settings, state.options.schema, std::move(*stored),
          time_at(self));
        logfmt::info("shard leadership begins term={}", term);
        announce_to_all(self);
        schedule_flush(self);
      },
      [self, term = self->state.term](const caf::error& why) {
        if (self->state.term == term && code_of(why) == errc::timeout)
          begin_leading(self);
        else if (self->state.term == term)
          fail_keeper(self, why);
      });
}

void follow_leadership(keeper_ptr self, const log_leadership& now) {
  auto& state = self->state;
  auto& own = state.options.layout[state.options.settings.shard];
  // A replaced member may have another address than this one was started with.
  if (auto members = join_words(now.masters, ",");
      now.masters.size() >= split_words(own, ",").size()
      && std::exchange(own, members) != members)
    announce_to_all(self);
  if (now.leads && now.term == state.term)
    return;
  stop_leading(self);
  if (!now.leads)
    return;
  state.term = now.term;
  begin_leading(self);
}

void apply_entries(keeper_ptr self, const std::vector<entry_ptr>& entries) {
  auto& state = self->state;
  entries_applied applied;
  for (const auto& entry : entries) {
    // The log says that only after these entries.
    if (entry->term != state.term)
      stop_leading(self);
    if (entry->kind == entry_kind::command) {
      if (auto bad = add_changes(entry->payload, applied.changes))
        return fail_keeper(self, bad);
      if (state.leader)
        state.leader->committed(entry->index);
    }
    applied.index = entry->index;
    if (applied.changes.bytes() >= part_bytes || entry == entries.back())
      self->send(state.beside.log, std::exchange(applied, {}));
  }
  if (state.leader)
    schedule_flush(self);
}

void take_requests(keeper_ptr self, session_number from, Requests& body) {
  auto& state = self->state;
  auto caller = state.callers.find(from);
  if (!state.leader || body.term() != state.term
      || caller == state.callers.end())
    return;
  for (auto& key : *body.mutable_released())
    state.leader->release_receipt(std::move(key));
  auto now = time_at(self);
  for (auto& request : *body.mutable_requests()) {
    if (!request.has_call() && !caller->second.is_member)
      send_replies(self, {reply_to(from, request.number(),
                                   answer_with(fail(errc::permission_denied,
                                                    "a token only calls")))});
    else if (request.has_join() || request.has_freeze()
             || request.has_read_part())
      answer_with_log(self, from, request);
    else
      state.leader->take_request(from, std::move(request), now);
  }
  schedule_flush(self);
}

void take_peer_answer(keeper_ptr self, const peer_answer& peer) {
  auto& state = self->state;
  auto failure = failure_of(peer.answer);
  if (peer.term == 0 && failure) {
    logfmt::debug("member not ready reason=\"{}\"", text_of(failure));
    state.joins_at = self->clock().now() + join_pause;
  } else if (peer.term == 0) {
    logfmt::info("member ready");
    state.is_ready = true;
  } else if (state.leader && peer.term == state.term) {
    state.leader->delivery_ended(peer.shard, !failure, time_at(self));
  }
  schedule_flush(self);
}

} // namespace

void schedule_flush(keeper_ptr self) {
  if (!std::exchange(self->state.is_flush_due, true))
    self->send(self, caf::flush_atom::value);
}

void send_replies(keeper_ptr self, std::vector<addressed_reply> replies) {
  std::ranges::stable_sort(replies, {}, &addressed_reply::session);
  for (auto next = replies.begin(); next != replies.end();) {
    auto to = next->session;
    Replies body;
    for (size_t bytes = 0;
         next != replies.end() && next->session == to && bytes < part_bytes;
         ++next) {
      bytes += next->reply.answer().body().size()
               + next->reply.answer().problem().size() + key_bytes;
      body.mutable_replies()->Add(std::move(next->reply));
    }
    if (auto caller = self->state.callers.find(to);
        caller != self->state.callers.end())
      send_body(self, caller->second.session, body);
  }
}

keeper_actor::behavior_type keeper(keeper_ptr self, keeper_options options) {
  self->state.options = std::move(options);
  return {
    [self](keeper_companions& beside) {
      self->state.beside = std::move(beside);
      self->state.joins_at = self->clock().now();
      act(self);
    },
    [self](const session_up& up, const session_actor& session) {
      auto is_member = !authorize(up.principal, permission::replicate);
      self->state.callers[up.number] = {session, is_member};
      announce(self, session);
    },
    [self](session_number from, Requests& body) {
      take_requests(self, from, body);
    },
    [self](const session_down& down) {
      self->state.callers.erase(down.number);
    },
    [self](const committed_entries& committed) {
      apply_entries(self, committed.entries);
    },
    [self](const state_installed&) {
      stop_leading(self);
    },
    [self](const log_leadership& now) {
      follow_leadership(self, now);
    },
    [self](Outcomes& outcomes) {
      if (!self->state.leader || outcomes.batch() != self->state.last_batch)
        return;
      self->state.leader->take_outcomes(std::move(outcomes), time_at(self));
      schedule_flush(self);
    },
    [self](const peer_answer& peer) {
      take_peer_answer(self, peer);
    },
    [self](get_member_status) {
      return report_status(self);
    },
    [self](hand_over) {
      return give_up_leading(self);
    },
    [self](caf::tick_atom) {
      self->state.timer.fired(self->clock().now());
      act(self);
    },
    [self](caf::flush_atom) {
      self->state.is_flush_due = false;
      act(self);
    },
  };
}

} // namespace agora::shards
