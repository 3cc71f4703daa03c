// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/actor/master_actor.hpp"

#include "actors/master/actor/master_access.hpp"
#include "actors/master/actor/history_requests.hpp"
#include "actors/master/actor/body_intake.hpp"
#include "actors/master/actor/master_role.hpp"
#include "actors/master/actor/master_turn.hpp"
#include "actors/master/actor/master_tools.hpp"
#include "actors/master/actor/master_upgrade.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/logfmt.hpp"

namespace agora {

namespace {

using namespace std::chrono_literals;

/// Who sends to a standby all the same is told again who leads, so often.
constexpr auto turn_away_pause = 1s;

/// Whether what came in the session goes to the machine.
bool is_heard(master_ptr self, session_number number) {
  auto& state = self->state;
  auto found = state.sessions.find(number);
  if (found == state.sessions.end())
    return false; // It has ended.
  if (state.leading)
    return is_acting(self) && !found->second.ending;
  // The peer knows already. One that does not stop is not worth more.
  auto now = self->clock().now();
  auto& session = found->second;
  if (!session.turned_away || now >= *session.turned_away + turn_away_pause) {
    session.turned_away = now;
    tell_leadership(self, session);
  }
  return false;
}

spdlog::level::level_enum level_for(session::PeerKind kind) {
  // Those of the admin tool come and go, and are no news.
  return kind == session::TOOL ? spdlog::level::debug : spdlog::level::info;
}

/// Agents obey nobody whose epoch is older than one that they have met: people
/// have to know, and how to get out of it.
void note_epoch(master_ptr self, const session_up& up) {
  auto& state = self->state;
  auto& found = up.peer_epoch;
  if (up.kind != session::AGENT || !state.leading || found <= state.told_epoch)
    return;
  auto& own = state.leading->machine.context().own_epoch;
  if (found <= own)
    return;
  state.told_epoch = found;
  if (found.generation == own.generation)
    // So it is also while another master takes over, which passes by itself.
    logfmt::warn("agents obey a newer leader than this master, and will not "
                 "attach: if no other master leads, its data are an older "
                 "copy; end it, and start it once with --restored own={} "
                 "found={}",
                 to_string(own), to_string(found));
  else
    logfmt::error("agents obey a newer generation than this master's, and will "
                  "not attach: the cluster has gone on, or was restored, since "
                  "this master's data were copied; end all masters that know "
                  "that generation, and restore the backup with 'agorad "
                  "restore --generation {}' own={} found={}",
                  found.generation + 1, to_string(own), to_string(found));
}

void open(master_ptr self, const session_up& up, const peer_actor& actor) {
  auto& state = self->state;
  auto& session = state.sessions[up.number];
  session = {{actor, up.kind, up.principal}, {}, false};
  if (up.kind == session::SCHEDULER)
    session.scheduler_software = up.peer_software;
  if (state.leading)
    machine_at_now(self).session_opened(up.number, up.principal,
                                        session.scheduler_software);
  note_epoch(self, up);
  // One that is deposed has to hear from its log first what it is.
  if (!state.leading || is_acting(self))
    tell_leadership(self, session);
  logfmt::log(level_for(up.kind), "session up session={} kind={} peer=\"{}\"",
              up.number, session::PeerKind_Name(up.kind), up.peer_software);
}

void close(master_ptr self, const session_down& down) {
  auto& state = self->state;
  auto found = state.sessions.find(down.number);
  if (found == state.sessions.end())
    return; // Closed when this master stepped down.
  logfmt::log(level_for(found->second.remote.kind()),
              "session down session={} reason=\"{}\"", down.number,
              describe(down.reason));
  if (state.leading)
    finish_bodies(self, down.number);
  state.sessions.erase(found);
  if (!state.leading)
    return;
  state.leading->reads.forget(down.number);
  machine_at_now(self).session_lost(down);
  schedule_flush(self);
}

/// Whether a plan is of the present leadership's allocator: what an earlier one
/// has planned is not on the new books.
bool is_current_plan(master_ptr self) {
  return is_acting(self)
         && self->current_sender()
              == caf::actor_cast<caf::strong_actor_ptr>(
                self->state.leading->allocator);
}

void tick(master_ptr self) {
  history::follow_state(self->state);
  if (auto& upgrade = self->state.upgrade;
      upgrade && upgrade->timer.fired(self->clock().now()))
    continue_upgrade(self);
  auto* leading = self->state.leading.get();
  // The tick may be from an earlier leadership.
  if (leading == nullptr || !leading->timer.fired(self->clock().now()))
    return;
  machine_at_now(self).tick();
  if (auto version = leading->machine.awaited_version(); version != 0)
    raise_version(self, version);
  schedule_flush(self);
}

} // namespace

master_actor::behavior_type master(master_ptr self, master_begin begin) {
  auto& state = self->state;
  AGORA_CHECK(begin.new_allocator != nullptr);
  state.standing = master_standing{to_string(begin.settings.address)};
  state.settings = std::move(begin.settings);
  state.new_allocator = std::move(begin.new_allocator);
  state.clock = std::move(begin.clock);
  state.on_failure = std::move(begin.on_failure);
  state.standby = std::make_unique<cluster_state>(std::move(*begin.state));
  state.applied_index = begin.applied_index;
  state.restored = begin.restored;
  state.history_keeper = std::move(begin.history_keeper);
  history::follow_state(state);
  return {
    [self](master_companions& companions) {
      self->link_to(companions.log);
      self->state.log = std::move(companions.log);
      self->state.gateway = std::move(companions.gateway);
      tell_gateway(self);
      for (auto& news : std::exchange(self->state.early, {}))
        take_news(self, std::move(news));
    },
    [self](const session_up& up, const peer_actor& client) {
      open(self, up, client);
    },
    [self](const session_up& up, const session_actor& session) {
      open(self, up, session);
    },
    [self](const session_down& down) {
      close(self, down);
    },
    [self](session_number number, session::AgentToMaster& body) {
      if (is_heard(self, number))
        take_body(self, number, body);
    },
    [self](session_number number, session::SchedulerToMaster& body) {
      if (is_heard(self, number))
        take_body(self, number, body);
    },
    [self](session_number number, session::ToolRequests& body) {
      from_tool(self, number, body);
    },
    [self](committed_entries& committed) {
      take_news(self, std::move(committed));
    },
    [self](state_installed& installed) {
      take_news(self, std::move(installed));
    },
    [self](log_leadership& note) {
      take_news(self, std::move(note));
    },
    [self](planned_offers& offers) {
      if (!is_current_plan(self))
        return;
      machine_at_now(self).planned(std::move(offers));
      schedule_flush(self);
    },
    [self](caf::tick_atom) {
      tick(self);
    },
    [self](caf::flush_atom) {
      // In this order, so that closed sessions are marked as ending.
      flush(self);
      resume_bodies(self);
    },
  };
}

} // namespace agora
