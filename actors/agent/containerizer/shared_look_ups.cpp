// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/shared_look_ups.hpp"

namespace agora {

namespace {

constexpr std::chrono::seconds look_up_timeout{1};
/// The first look-up may have begun before the container's launch.
constexpr int awaited_look_ups_limit = 2;

std::string look_up_key(const container_config& config) {
  return config.confinement.role() + " " + config.options.image;
}

void release_waiters(containerizer_ptr self, const std::string& key,
                     const container_id& asker) {
  auto& all = self->state.look_ups;
  auto found = all.find(key);
  if (found == all.end() || found->second.front() != asker)
    return;
  auto ended = all.extract(found);
  for (const auto& id : ended.mapped())
    if (const auto* waiter = find_container(self, id);
        id != asker && waiter != nullptr
        && waiter->machine.phase() == container_phase::provisioning)
      advance(self, id, {container_phase::provisioning});
}

} // namespace

bool await_look_up(containerizer_ptr self, held_container& which) {
  const auto& config = *which.what.config;
  if (!config.options.resolves_tag
      || which.look_ups++ >= awaited_look_ups_limit)
    return false;
  auto key = look_up_key(config);
  auto& sharers = self->state.look_ups[key];
  sharers.push_back(which.what.container);
  if (sharers.size() > 1)
    return true;
  // A second wait would come after its own pull.
  which.look_ups = awaited_look_ups_limit;
  self->delayed_send(self, look_up_timeout,
                     actor_continuation{[self, key, id = sharers.front()] {
                       release_waiters(self, key, id);
                     }});
  return false;
}

void end_look_up(containerizer_ptr self, const held_container& which) {
  if (which.machine.phase() == container_phase::pulling)
    release_waiters(self, look_up_key(*which.what.config),
                    which.what.container);
}

} // namespace agora
