// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/requests/projects_actor.hpp"

#include "runtime/workers/run_job.hpp"

#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <set>

namespace agora::compose {

namespace {

struct projects_state {
  static inline const char* name = "projects";

  request_book book;
  std::shared_ptr<std::atomic<size_t>> open;
  /// Of the ticks on their way.
  std::set<instant> ticks;
  /// The steps ask this node's actors, so none may be left behind at its end.
  job_lane steps{"project steps",
                 {.threads = 4, .waiting = 1'024, .grace = {}}};
};

using projects_self = projects_actor::stateful_pointer<projects_state>;

void advance_projects(projects_self self) {
  auto& state = self->state;
  auto now = self->clock().now();
  for (auto& due : state.book.advance(now))
    run_job(
      self, state.steps,
      [steps = std::move(due.steps), now](const std::stop_token&) {
        return result<step_report>{steps->advance(now)};
      },
      [self, id = due.id](result<step_report> report) {
        self->state.book.end_step(
          id, report ? std::move(*report) : step_report{report.error()},
          self->clock().now());
        advance_projects(self);
      },
      {.resource = due.owner});
  *state.open = state.book.open_count();
  state.ticks.erase(state.ticks.begin(), state.ticks.upper_bound(now));
  if (auto next = state.book.next_deadline();
      next && (state.ticks.empty() || *next < *state.ticks.begin())) {
    state.ticks.insert(*next);
    self->delayed_send(
      self, std::chrono::ceil<std::chrono::milliseconds>(*next - now),
      caf::tick_atom::value);
  }
}

projects_actor::behavior_type
projects(projects_self self, std::shared_ptr<std::atomic<size_t>> open) {
  self->state.open = std::move(open);
  return {[self](request_call& call) {
            self->state.book.take(std::move(call), self->clock().now());
            advance_projects(self);
          },
          [self](caf::tick_atom) {
            advance_projects(self);
          }};
}

} // namespace

projects_actor spawn_projects(caf::actor_system& system,
                              std::shared_ptr<std::atomic<size_t>> open) {
  return system.spawn(projects, std::move(open));
}

} // namespace agora::compose
