// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/images/image_upkeep.hpp"

#include "runtime/workers/run_job.hpp"

namespace agora::web {

namespace {

constexpr std::chrono::milliseconds mend_interval = std::chrono::seconds{15};

using upkeep_actor = caf::typed_actor<
  // INTERNAL: time for a round.
  caf::reacts_to<caf::tick_atom>>;

struct upkeep_state {
  static inline const char* name = "image upkeep";

  /// So a named image is always young enough to be copied.
  std::chrono::milliseconds collect_interval() const {
    return std::chrono::milliseconds{keeper->store().settings().lifetime} / 4;
  }

  std::shared_ptr<image_keeper> keeper;
  caf::actor_clock::time_point collect_at;
  /// Its jobs ask this node's actors, so none may be left behind at its end.
  job_lane lane{"image upkeep", {.grace = {}}};
};

using upkeep_self = upkeep_actor::stateful_pointer<upkeep_state>;

void await_upkeep(upkeep_self self) {
  self->delayed_send(self,
                     std::min(mend_interval, self->state.collect_interval()),
                     caf::tick_atom::value);
}

void mend_images(upkeep_self self) {
  run_job(
    self, self->state.lane,
    [keeper = self->state.keeper](const std::stop_token& stop) {
      keeper->mend(stop);
      return status{};
    },
    [self](const status&) {
      await_upkeep(self);
    });
}

void collect_images(upkeep_self self) {
  run_job(self, self->state.lane,
          std::bind_front(&image_keeper::collect, self->state.keeper),
          [self](const status& failure) {
            if (!failure)
              self->state.collect_at
                = self->clock().now() + self->state.collect_interval();
            mend_images(self);
          });
}

upkeep_actor::behavior_type image_upkeep(upkeep_self self,
                                         std::shared_ptr<image_keeper> keeper) {
  self->state.keeper = std::move(keeper);
  await_upkeep(self);
  return {[self](caf::tick_atom) {
    if (self->clock().now() >= self->state.collect_at)
      collect_images(self);
    else
      mend_images(self);
  }};
}

} // namespace

owned_actor spawn_image_upkeep(caf::actor_system& system,
                               std::shared_ptr<image_keeper> keeper) {
  return own_actor(system.spawn(image_upkeep, std::move(keeper)));
}

} // namespace agora::web
