// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/agent_state.hpp"
#include "actors/agent/sandbox/volume_files.hpp"

#include <spdlog/spdlog.h>

namespace agora {

void remove_destroyed_volume(agent_ptr self,
                             const session::DestroyedVolume& volume) {
  // Longer than the containerizer waits for the disk.
  constexpr std::chrono::seconds removal_timeout{900};
  const auto& work_dir = self->state.books->options.work_dir;
  self
    ->request(
      self->state.containers, removal_timeout,
      volume_remove{volume_directory(work_dir, volume.role(), volume.id())})
    .then(
      [self, volume](caf::ok_atom) {
        spdlog::info("volume removed role={} volume={}", volume.role(),
                     volume.id());
        session::AgentMessage message;
        *message.mutable_volume_removed() = volume;
        agent_effects effects;
        effects.now.emplace_back(tell_master{std::move(message)});
        perform(self, std::move(effects));
      },
      [volume](const caf::error& reason) {
        spdlog::error("volume not removed; it is tried again when the agent "
                      "restarts role={} volume={} reason={}",
                      volume.role(), volume.id(), describe(reason));
      });
}

} // namespace agora
