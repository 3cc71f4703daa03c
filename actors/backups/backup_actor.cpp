// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/backups/backup_actor.hpp"

#include "actors/backups/backup_state.hpp"
#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/master_settings.hpp"
#include "storage/cluster/cluster_state.hpp"

namespace agora::backup {

namespace {

void wake_at(backup_self self, std::optional<caf::actor_clock::time_point> at) {
  auto& armed = self->state.wakes_at;
  auto now = self->clock().now();
  if (!at || (armed > now && armed <= at))
    return;
  armed = at;
  self->delayed_send(
    self,
    std::chrono::ceil<std::chrono::milliseconds>(std::max(*at, now) - now),
    caf::tick_atom::value);
}

backup_actor::behavior_type backups(backup_self self, backup_options options,
                                    std::shared_ptr<newest_order> newest) {
  auto& state = self->state;
  state.newest = std::move(newest);
  state.schedule = {options.board->get().schedule, self->clock().now()};
  state.uploads = upload_machine{options.schedule.interval};
  state.options = std::move(options);
  return {
    [self](log_actor& log) {
      self->state.log = std::move(log);
      if (self->state.schedule.look_at())
        recover_schedule(self);
      advance(self);
    },
    [self](std::optional<upload_order>& order) {
      if (self->state.uploads.follow(std::move(order), self->clock().now(),
                                     self->state.options.clock()))
        self->state.upload_attempt.request_stop();
      advance(self);
    },
    [self](caf::tick_atom) {
      advance(self);
    },
  };
}

std::optional<upload_order> order_in(const cluster_state* state,
                                     const cluster_key& key) {
  auto target
    = state != nullptr ? find_backup_target(*state, key) : std::nullopt;
  if (!target)
    return std::nullopt;
  return upload_order{*target,
                      state->cluster_id().substr(0, 8) + "-"
                        + std::to_string(state->current_epoch().generation)};
}

} // namespace

void advance(backup_self self) {
  auto& state = self->state;
  if (state.log) {
    advance_schedule(self);
    advance_uploads(self);
    if (!state.is_writing)
      wake_at(self, state.schedule.look_at());
    if (!state.is_uploading)
      wake_at(self, state.uploads.due_at());
  }
  const std::lock_guard guard{state.newest->mutex};
  auto uploads = state.uploads;
  uploads.follow(state.newest->order, self->clock().now(),
                 state.options.clock());
  state.options.board->set({state.schedule.report(), std::move(uploads)});
}

backup_actor spawn_backups(caf::actor_system& system, backup_options options,
                           master_settings& master) {
  backup_board::content initial;
  initial.schedule.interval = options.schedule.interval;
  initial.schedule.directory = options.schedule.directory.path;
  initial.schedule.started = options.clock();
  auto board = options.board;
  board->set(std::move(initial));
  auto newest = std::make_shared<newest_order>();
  auto wall = options.clock;
  auto actor = system.spawn(backups, std::move(options), newest);
  master.backup_before_raise
    = [actor, board, &clock = system.clock()](uint32_t version) {
        auto is_written = board->gate().ask(version, clock.now());
        if (!is_written)
          caf::anon_send(actor, caf::tick_atom::value);
        return is_written;
      };
  master.follow_secrets
    = [actor, board, newest, wall, &clock = system.clock(),
       authority = master.authority](const cluster_state* state) {
        auto order = order_in(state, authority->key());
        const std::lock_guard guard{newest->mutex};
        newest->order = order;
        auto shown = board->get();
        shown.uploads.follow(order, clock.now(), wall());
        board->set(std::move(shown));
        caf::anon_send(actor, std::move(order));
      };
  return actor;
}

} // namespace agora::backup
