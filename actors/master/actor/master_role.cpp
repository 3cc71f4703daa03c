// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/actor/master_role.hpp"

#include "actors/master/actor/master_access.hpp"
#include "actors/master/actor/master_upgrade.hpp"
#include "actors/master/machine/entry_application.hpp"
#include "actors/master/actor/history_requests.hpp"
#include "actors/master/actor/master_turn.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/generation.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/messaging/seen_masters.hpp"
#include "storage/cluster/format/stored_state.hpp"
#include "storage/history/recorder.hpp"

#include <algorithm>
#include <utility>

namespace agora {

namespace {

/// Tools are not told.
void tell_peer(master_ptr self, const peer& to,
               const session::Leadership& leadership) {
  if (to.kind() == session::AGENT) {
    session::MasterToAgent body;
    *body.add_messages()->mutable_leadership() = leadership;
    to.send(self, body);
  } else if (to.kind() == session::SCHEDULER) {
    session::MasterToScheduler body;
    *body.mutable_leadership() = leadership;
    to.send(self, body);
  }
}

void tell_everybody(master_ptr self) {
  auto news = self->state.standing.message();
  for (auto& [number, session] : self->state.sessions)
    tell_peer(self, session.remote, news);
}

const std::string& cluster_id_of(const master_actor_state& state) {
  auto& known = state.cluster().cluster_id();
  return known.empty() ? state.cluster_id : known;
}

void take_over(master_ptr self, uint64_t term) {
  auto& state = self->state;
  auto began = self->clock().now();
  // The second time in one term, it could not tell its own proposals from
  // those of the first time.
  AGORA_CHECK(term > state.newest_term);
  state.newest_term = term;
  auto generation
    = std::max<uint64_t>(1, state.standby->current_epoch().generation);
  if (std::exchange(state.restored, false))
    generation = generation_after(generation, state.clock());
  epoch own{generation, term};
  state.leading = std::make_unique<master_leadership>(
    ++state.leaderships, state.settings, std::move(*state.standby), own, began,
    state.clock(), state.applied_index);
  state.standby.reset();
  auto& leading = *state.leading;
  leading.allocator = state.new_allocator(master_actor{self});
  self->link_to(leading.allocator);
  for (auto& [number, session] : state.sessions)
    leading.machine.session_opened(number, session.remote.principal(),
                                   session.scheduler_software);
  AGORA_CHECK(!cluster_id_of(state).empty());
  leading.machine.begin(cluster_id_of(state));
  schedule_flush(self);
  state.standing.lead(own);
  tell_gateway(self);
  tell_everybody(self);
  auto took = std::chrono::duration_cast<std::chrono::milliseconds>(
    self->clock().now() - began);
  auto& cluster = state.cluster();
  logfmt::info("master leads cluster={} epoch={} applied={} agents={} "
               "frameworks={} tasks={} sessions={} took_ms={}",
               cluster_id_of(state), to_string(own), state.applied_index,
               cluster.agent_count(), cluster.framework_count(),
               cluster.counts().total(), state.sessions.size(), took.count());
}

/// @param leader HOST:PORT of the one that leads now; empty if none is known.
void step_down(master_ptr self, const std::string& leader) {
  auto& state = self->state;
  auto& leading = *state.leading;
  auto epoch_before = leading.machine.context().own_epoch;
  auto in_flight = leading.machine.in_flight();
  // Linked, the end of one would be the end of the other.
  self->unlink_from(leading.allocator);
  self->send_exit(leading.allocator, caf::exit_reason::user_shutdown);
  state.standby
    = std::make_unique<cluster_state>(leading.machine.release_state());
  state.leading.reset();
  state.standing.follow(leader);
  tell_gateway(self);
  logfmt::info("master follows leader={} epoch_before={} applied={} "
               "dropped_proposals={} sessions={}",
               leader.empty() ? "none" : leader, to_string(epoch_before),
               state.applied_index, in_flight, state.sessions.size());
  // Whoever is here may have asked for what will never be answered, and has to
  // tell an older leader's words from a newer one's.
  for (auto& [number, session] : state.sessions)
    session.remote.close(self, state.standing.end_of_sessions(
                                 session.remote.kind() == session::TOOL));
  state.sessions.clear();
}

/// @returns false if the node has to end.
bool apply_one(master_ptr self, const log_entry& entry, write_batch& changes) {
  auto& state = self->state;
  // A gap would be stored, and stay for ever.
  AGORA_CHECK(entry.index == state.applied_index + 1);
  status bad;
  const auto& recorder = state.settings.recorder;
  if (entry.kind != entry_kind::command) {
    if (recorder)
      recorder->skip(state.cluster(), entry.index);
    if (state.leading)
      state.leading->machine.skip(entry);
  } else if (state.leading) {
    bad = state.leading->machine.apply(entry, changes);
  } else {
    bad = apply_entry(*state.standby, entry, changes, [&](auto& applied, auto& parsed) {
 if (recorder)
 recorder->record(*state.standby, applied, parsed);
});
  }
  if (bad) {
    end_node(self, std::move(bad));
    return false;
  }
  state.applied_index = entry.index;
  if (digest_points::is_point(entry.index))
    if (auto digest = state.cluster().chain_digest(); digest != 0)
      state.digests.note(entry.index, digest);
  return true;
}

void await_raise(master_ptr self, const log_leadership& note) {
  auto& state = self->state;
  if (state.upgrade && state.upgrade->note.term == note.term) {
    state.upgrade->note = note;
  } else {
    state.upgrade = master_upgrade{note};
    state.standing.await_raise();
    logfmt::info("master backs up and raises an old state before it leads "
                 "version={}",
                 state.standby->version());
  }
  tell_gateway(self);
  continue_upgrade(self);
}

void take(master_ptr self, const log_leadership& note) {
  auto& state = self->state;
  if (!note.cluster_id.empty()) {
    state.cluster_id = note.cluster_id;
    state.standing.join(note.cluster_id);
  }
  auto renamed = state.standing.name_masters(note.masters);
  if (renamed)
    note_masters(tracked_masters(), note.masters);
  if (note.leads && is_too_old_to_serve(state.cluster().version()))
    return await_raise(self, note);
  state.upgrade.reset();
  if (note.leads) {
    if (state.leading) {
      if (state.newest_term == note.term) {
        state.leading->machine.set_master_addresses(note.masters);
        if (renamed)
          tell_everybody(self);
        return raise_version(self, note.entry_version);
      }
      // It led in between, and not in the old term.
      step_down(self, {});
    }
    take_over(self, note.term);
    if (state.leading)
      state.leading->machine.set_master_addresses(note.masters);
    return raise_version(self, note.entry_version);
  }
  if (state.leading)
    return step_down(self, note.leader);
  if (state.standing.follow(note.leader))
    logfmt::info("master follows leader={} applied={}",
                 note.leader.empty() ? "none" : note.leader,
                 state.applied_index);
  // Who leads says so itself. To say here that another does would only keep
  // thousands of agents busy while that one waits for them.
  if (renamed)
    tell_everybody(self);
  tell_gateway(self);
}

void take(master_ptr self, const committed_entries& committed) {
  auto& state = self->state;
  if (state.leading)
    machine_at_now(self);
  write_batch changes;
  uint64_t unsent = 0;
  for (auto& entry : committed.entries) {
    if (entry->index <= state.loaded_index)
      continue;
    if (!apply_one(self, *entry, changes))
      return;
    unsent = entry->index;
    if (changes.bytes() < bytes_per_applied)
      continue;
    self->send(state.log,
               entries_applied{entry->index, std::exchange(changes, {})});
    unsent = 0;
  }
  if (unsent != 0)
    self->send(state.log, entries_applied{unsent, std::move(changes)});
  tell_gateway(self);
  if (state.upgrade && !is_too_old_to_serve(state.cluster().version()))
    return take(self, log_leadership{state.upgrade->note});
  if (!state.leading)
    return;
  propose_next(self);
  schedule_flush(self);
}

void take(master_ptr self, const state_installed& installed) {
  auto& state = self->state;
  if (state.leading) {
    // The log should have said so first: a leader has all that is committed.
    logfmt::error("the log installs a state while it leads index={}",
                  installed.index);
    step_down(self, {});
  }
  auto loaded = load_stored_state(*installed.state, state.standby->limits());
  if (!loaded)
    return end_node(self, loaded.error());
  auto& cluster = loaded->cluster;
  logfmt::info("state installed index={} before={} agents={} frameworks={} "
               "tasks={}",
               loaded->index, state.applied_index, cluster.agent_count(),
               cluster.framework_count(), cluster.counts().total());
  *state.standby = std::move(cluster);
  state.applied_index = state.loaded_index = loaded->index;
  history::follow_state(state);
  tell_gateway(self);
}

} // namespace

void raise_version(master_ptr self, uint32_t understood) {
  auto& machine = machine_at_now(self);
  auto version = machine.raise_version(understood);
  if (version)
    logfmt::info("raising the cluster's version from={} to={}; older programs "
                 "will not read it any more",
                 machine.state().version(), *version);
  if (version || machine.awaited_version() != 0)
    schedule_flush(self);
}

void take_news(master_ptr self, log_news news) {
  if (!self->state.log) {
    self->state.early.push_back(std::move(news));
    return;
  }
  std::visit(
    [self](auto& what) {
      take(self, what);
    },
    news);
  publish_credentials(self, std::holds_alternative<state_installed>(news));
}

void tell_leadership(master_ptr self, const master_session& session) {
  tell_peer(self, session.remote, self->state.standing.message());
}

void tell_gateway(master_ptr self) {
  auto& state = self->state;
  auto& told = state.told_gateway;
  auto& cluster_id = cluster_id_of(state);
  auto own = state.standing.own_epoch();
  if (!state.gateway
      || (told.cluster_id == cluster_id && told.own_epoch == own))
    return;
  told = {cluster_id, own};
  self->send(state.gateway, told);
}

} // namespace agora
