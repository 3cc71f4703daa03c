// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/replication/log_replica_actor.hpp"

#include "actors/replication/consensus_codec.hpp"
#include "actors/replication/replica_answers.hpp"
#include "actors/replication/replica_flow.hpp"
#include "actors/replication/replica_links.hpp"
#include "actors/replication/replica_start.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/logfmt.hpp"
#include "storage/consensus/message_validator.hpp"

#include <algorithm>
#include <utility>

namespace agora {

namespace {

/// After a pause of the whole process it has not been silent for all that time:
/// it could not hear.
constexpr int64_t ticks_at_once = 10;

/// How many reads may wait; the machine has a limit, too.
constexpr size_t reads_limit = 10'000;

/// How many backups may wait for the disk.
constexpr size_t awaited_backups_limit = 16;

// -- time ---------------------------------------------------------------------

void tick(log_replica_ptr self) {
  auto& state = self->state;
  auto now = self->clock().now();
  auto passed = (now - state.ticked_at) / state.options.tick;
  state.ticked_at = now;
  state.ticking = false;
  state.ticked = true;
  for (auto i = std::clamp<int64_t>(passed, 1, ticks_at_once); i > 0; --i)
    state.log->tick();
  give_up_snapshots(self);
  ask_for_node_reports(self);
  promote_learners(*state.log, state.peers);
  flow(self);
}

// -- peers --------------------------------------------------------------------

void close_peer(log_replica_ptr self, session_number number, status why) {
  // It comes again every second.
  auto news = std::exchange(self->state.refusal, text_of(why)) != text_of(why);
  logfmt::log(news && self->state.options.is_master ? spdlog::level::warn
                                                    : spdlog::level::debug,
              "replica refused session={} reason=\"{}\"", number, text_of(why));
  if (auto session = self->state.peers.session(number))
    self->send(session, session_close{std::move(why)});
}

/// @returns why the session is to end.
status take_consensus(log_replica_ptr self, const replica_introduction& who,
                      session::ConsensusMessage& what) {
  auto& state = self->state;
  auto message = from_wire(what);
  if (!message || message->from != who.uid)
    return fail(errc::malformed_message,
                "a message that is not " + to_string(who.uid) + "'s own");
  if (state.to_found || message->to != state.log->machine().self())
    return {}; // Of a time when things were different.
  // Nobody is taken into a cluster by what means nothing.
  if (auto bad = check_message(*message))
    return bad;
  if (state.log->cluster_id().empty()) {
    if (who.cluster_id.empty())
      return {};
    join_cluster(self, who);
  } else if (auto bad = check_same_log(who, *state.log)) {
    // Whoever is taken in says so before it says anything else.
    return bad;
  }
  return state.log->receive(*message);
}

status take_message(log_replica_ptr self, session_number number,
                    session::ReplicaMessage& what) {
  auto& state = self->state;
  if (what.has_hello()) {
    auto bad = take_greeting(self, number, what.hello());
    if (bad)
      state.peers.refused(what.hello().number(), bad);
    else
      leave_founding_to_others(self, number);
    return bad;
  }
  auto* who = state.peers.find(number);
  if (who == nullptr)
    return fail(errc::malformed_message, "a peer that does not say who it is");
  if (what.has_consensus())
    return take_consensus(self, *who, *what.mutable_consensus());
  if (what.has_node_report())
    take_node_report(self, *who, what.node_report());
  if (what.has_snapshot_chunk())
    return state.to_found || check_same_log(*who, *state.log)
             ? status{}
             : state.receiving.take(
               who->uid, std::move(*what.mutable_snapshot_chunk()), *state.log);
  if (what.has_snapshot_taken()) {
    auto& taken = what.snapshot_taken();
    auto sender = state.sending.find(who->uid);
    if (sender == state.sending.end()
        || sender->second.transfer() != taken.transfer())
      return {};
    auto arrived = !taken.refused()
                   && sender->second.taken(taken.number(), self->clock().now());
    if (!arrived && !taken.refused())
      return {};
    logfmt::info("snapshot {} to={} index={}",
                 arrived ? "arrived" : "not wanted", to_string(who->uid),
                 sender->second.mark().last.index);
    auto index = arrived ? sender->second.mark().last.index : 0;
    state.sending.erase(sender);
    state.log->snapshot_ended(who->uid, index);
  }
  return {};
}

void take_messages(log_replica_ptr self, session_number number,
                   session::ReplicaMessages& body) {
  for (auto& what : *body.mutable_messages())
    if (auto bad = take_message(self, number, what)) {
      auto code = code_of(bad);
      if (self->state.to_found && code == errc::conflict)
        found_nothing(self, bad);
      if (code == errc::io_failed || code == errc::store_full
          || code == errc::store_corrupt)
        return fail_replica(self, std::move(bad));
      return close_peer(self, number, std::move(bad));
    }
  if (self->state.to_found)
    found_when_ready(self);
  schedule_flow(self);
}

/// Who is to be added may have refused this member first. Its end can arrive
/// before what it said of itself, which would tell as much.
void note_refusal(log_replica_ptr self, const session_down& down) {
  auto& state = self->state;
  if (!state.change || state.peers.find(down.number) != nullptr)
    return;
  auto dialed = state.dialed.find(state.change->new_address());
  if (dialed == state.dialed.end()
      || dialed->second.newest->load() != down.number)
    return;
  auto number = state.change->new_number();
  if (!state.peers.refusal_of(number))
    state.peers.refused(number, down.reason);
}

void peer_down(log_replica_ptr self, const session_down& down) {
  auto& state = self->state;
  note_refusal(self, down);
  if (auto* who = state.peers.find(down.number)) {
    // Parts of a snapshot may be lost with it, also if another session is
    // left: what is missed of consensus is asked for, they are not.
    auto sending = state.sending.find(who->uid);
    if (sending != state.sending.end())
      sending->second.interrupted();
    schedule_flow(self);
  }
  auto lost = state.peers.closed(down.number);
  if (!lost)
    return;
  auto is_news
    = state.reports.lost(*lost, text_of(down.reason), self->clock().now());
  // Who is not reached now is said once more.
  if (is_news)
    state.unreached.clear();
  logfmt::log(is_news ? spdlog::level::info : spdlog::level::debug,
              "replica lost member={} reason=\"{}\"", to_string(*lost),
              text_of(down.reason));
  state.log->peer_lost(*lost);
}

// -- the owner ----------------------------------------------------------------

caf::result<uint64_t> ask_to_read(log_replica_ptr self) {
  auto& state = self->state;
  if (state.reads.size() + state.permitted.size() >= reads_limit)
    return fail(errc::limit_reached, "too many reads wait");
  auto id = ++state.last_read;
  if (auto bad = state.log->read_index(id))
    return bad;
  auto answer = self->make_response_promise<uint64_t>();
  state.reads.emplace(id, answer);
  schedule_flow(self);
  return answer;
}

caf::result<session::Done> change_members(log_replica_ptr self,
                                          session::ChangeMasters& what) {
  auto& state = self->state;
  auto& machine = state.log->machine();
  if (machine.leads() == nullptr)
    return fail(errc::not_leader, "this master does not lead");
  if (state.change)
    return fail(errc::conflict,
                "another change of the masters is under way: one at a time");
  if (auto bad = check_change(what, machine.log().members()))
    return bad;
  if (what.has_add()) {
    if (auto bad = check_one_of_several(state.options))
      return fail(errc::conflict, text_of(bad));
    state.peers.forget_refusal(what.add().number());
  }
  auto answer = self->make_response_promise<session::Done>();
  state.change.emplace(std::move(what), answer,
                       self->clock().now() + state.options.change_timeout,
                       state.options.entry_version);
  schedule_flow(self);
  return answer;
}

/// Answers with what `make` returns when the stored state has all that is
/// applied.
template <class Answer, class Make>
caf::result<Answer> once_stored(log_replica_ptr self, Make make) {
  auto& state = self->state;
  if (state.awaited_backups.size() >= awaited_backups_limit)
    return fail(errc::limit_reached, "too many backups are about to begin");
  auto answer = self->make_response_promise<Answer>();
  state.log->store_state();
  state.awaited_backups.push_back(
    {state.log->applied_index(),
     [answer, make](status late) mutable {
       auto made = late ? result<Answer>{std::move(late)} : make();
       if (made)
         answer.deliver(std::move(*made));
       else
         answer.deliver(std::move(made.error()));
     },
     self->clock().now() + state.options.backup_patience});
  schedule_flow(self);
  return answer;
}

caf::result<session::BackupPart> read_backup(log_replica_ptr self,
                                             const session::ReadBackup& asked) {
  auto& state = self->state;
  auto now = self->clock().now();
  if (asked.backup() != 0) {
    auto part = state.backups.next(asked, now);
    if (!part)
      return std::move(part.error());
    return std::move(*part);
  }
  if (state.log->cluster_id().empty())
    return fail(errc::conflict,
                "this master belongs to no cluster yet: there is nothing to "
                "back up");
  if (auto bad = state.backups.check_room())
    return bad;
  return once_stored<session::BackupPart>(self, [self] {
    return self->state.backups.begin(*self->state.log, self->clock().now());
  });
}

caf::result<frozen_state> freeze(log_replica_ptr self) {
  return once_stored<frozen_state>(self, [self]() -> result<frozen_state> {
    auto records = self->state.log->snapshot();
    if (!records)
      return std::move(records.error());
    auto kept = std::make_shared<
      std::pair<std::shared_ptr<replicated_log>, log_snapshot>>(
      self->state.log, std::move(*records));
    return frozen_state{{kept, &kept->second}};
  });
}

} // namespace

log_replica_actor::behavior_type
log_replica(log_replica_ptr self, replica_options options,
            std::shared_ptr<replicated_log> log, log_owner_actor owner) {
  auto& state = self->state;
  state.options = std::move(options);
  state.log = std::move(log);
  state.owner = std::move(owner);
  state.awake = std::make_shared<std::atomic<bool>>(false);
  for (auto& peer : state.options.peers)
    state.told_addresses[peer.number] = to_string(peer.address);
  if (!state.options.address.host.empty())
    state.told_addresses[state.options.number]
      = to_string(state.options.address);
  start_replica(self);
  return {
    [self](const session_up& up, const session_actor& session) {
      if (!self->state.peers.opened(up.number, session)) {
        self->send(session, session_close{fail(errc::limit_reached,
                                               "too many replicas connect")});
        return;
      }
      greet(self, session);
    },
    [self](session_number number, session::ReplicaMessages& body) {
      take_messages(self, number, body);
    },
    [self](const session_down& down) {
      peer_down(self, down);
    },
    [self](const dial_failed& failed) {
      // It is tried for as long as this master runs.
      auto first = self->state.unreached.insert(failed.address).second;
      logfmt::log(first && self->state.options.is_master ? spdlog::level::warn
                                                         : spdlog::level::debug,
                  "master not reached, trying on address={} reason=\"{}\"",
                  failed.address, text_of(failed.reason));
    },
    [self](log_proposal& proposal) -> caf::result<uint64_t> {
      if (proposal.term != self->state.log->machine().term())
        return fail(errc::not_leader, "the term is over");
      auto first = self->state.log->propose(std::move(proposal.payloads));
      schedule_flow(self);
      if (!first)
        return std::move(first.error());
      return *first;
    },
    [self](entries_applied& applied) {
      auto bad
        = self->state.log->applied(applied.index, std::move(applied.changes));
      // The next changes must not be stored without these.
      if (bad)
        return fail_replica(self, std::move(bad));
      // All else that follows from it has time until the next tick.
      if (!self->state.ticking || self->state.log->has_committed())
        schedule_flow(self);
    },
    [self](read_barrier) {
      return ask_to_read(self);
    },
    [self](get_log_members) {
      auto& own = self->state;
      auto list = list_members(*own.log, own.peers);
      for (auto& entry : *list.mutable_masters()) {
        if (entry.number() != list.answered_by())
          continue;
        entry.set_software(own.options.software);
        if (!own.options.http_address.empty())
          entry.set_http_address(own.options.http_address);
      }
      return list;
    },
    [self](session::ChangeMasters& what) {
      return change_members(self, what);
    },
    [self](const session::GetLogStatus&) {
      return status_of(*self->state.log);
    },
    [self](const session::GetLogEntries& asked)
      -> caf::result<session::LogEntryList> {
      auto list = list_entries(*self->state.log, asked);
      if (!list)
        return std::move(list.error());
      return std::move(*list);
    },
    [self](const session::CompactLog& asked) {
      self->state.log->compact(asked.keep());
      schedule_flow(self);
      return session::Done{};
    },
    [self](freeze_state) {
      return freeze(self);
    },
    [self](const session::ReadBackup& asked) {
      return read_backup(self, asked);
    },
    [self](caf::tick_atom) {
      tick(self);
    },
    [self](caf::flush_atom) {
      flow(self);
    },
  };
}

} // namespace agora
