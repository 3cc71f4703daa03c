// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/node/logging_switch.hpp"

#include "actors/mesos_api/node/node_client.hpp"
#include "runtime/workers/await_answer.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>

namespace agora::mesos {

namespace {

using logging_actor = caf::typed_actor<
  // A level, and how long it lasts. Replies with the level.
  caf::replies_to<uint32_t, caf::timespan>::with<uint32_t>,
  caf::replies_to<caf::get_atom>::with<uint32_t>,
  // INTERNAL: the change with this number has expired.
  caf::reacts_to<caf::timeout_atom, uint64_t>>;

struct logging_state {
  static inline const char* name = "logging switch";

  void apply(uint32_t wanted) {
    level = wanted;
    spdlog::set_level(level == 0 ? configured : spdlog::level::debug);
  }

  spdlog::level::level_enum configured = spdlog::get_level();
  uint32_t level = 0;
  uint64_t changes = 0;
};

logging_actor::behavior_type
switch_logging(logging_actor::stateful_pointer<logging_state> self) {
  return {
    [self](uint32_t level, caf::timespan duration) {
      self->state.apply(level);
      self->delayed_send(self, duration, caf::timeout_atom::value,
                         ++self->state.changes);
      return level;
    },
    [self](caf::get_atom) {
      return self->state.level;
    },
    [self](caf::timeout_atom, uint64_t change) {
      if (change == self->state.changes)
        self->state.apply(0);
    },
  };
}

} // namespace

logging_switch::logging_switch(caf::actor_system& system)
  : actor_(own_actor(system.spawn(switch_logging))) {
  // nop
}

void logging_switch::set(uint32_t level, std::chrono::nanoseconds duration) {
  constexpr caf::timespan longest = std::chrono::weeks{1};
  await_answer<uint32_t>(*actor_, node_timeout, level,
                         std::clamp(duration, {}, longest));
}

uint32_t logging_switch::level() const {
  auto level
    = await_answer<uint32_t>(*actor_, node_timeout, caf::get_atom::value);
  return level ? *level : 0;
}

} // namespace agora::mesos
