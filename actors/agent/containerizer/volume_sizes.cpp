// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/volume_sizes.hpp"

#include "actors/agent/containerizer/container_phases.hpp"
#include "actors/agent/sandbox/volume_files.hpp"

#include <algorithm>

namespace agora {

namespace {

constexpr uint64_t largest_volume_mib = UINT32_MAX;

void raise_size(resource_tag& tag, uint64_t mib) {
  auto volume = *tag.volume();
  auto milli = static_cast<int64_t>(std::min(mib, largest_volume_mib)) * 1000;
  if (milli <= volume.size.milli() || tag.is_mount_disk())
    return;
  volume.size = scalar_amount::of_milli(milli);
  tag = tag.with_volume(std::move(volume));
}

} // namespace

void use_present_sizes(containerizer_ptr self,
                       std::vector<resource_tag>& volumes) {
  if (!self->state.volume_sizes)
    return;
  for (auto& tag : volumes)
    for (const auto& one : self->state.volume_sizes->volumes())
      if (one.id() == tag.volume()->id && one.role() == tag.role())
        raise_size(tag, one.mib());
}

void await_volume_sizes(containerizer_ptr self, container_reattach& what) {
  if (self->state.volume_sizes || what.volumes.empty())
    return use_present_sizes(self, what.volumes);
  self->state.unsized_volumes[what.container] = what.volumes;
  for (auto& tag : what.volumes)
    raise_size(tag, largest_volume_mib);
}

void take_volume_sizes(containerizer_ptr self, session::VolumeSizes sizes) {
  auto& state = self->state;
  state.volume_sizes = std::move(sizes);
  for (auto& [id, volumes] : std::exchange(state.unsized_volumes, {}))
    if (auto* which = find_container(self, id))
      which->what.volumes = std::move(volumes);
  std::set<container_id> read_only;
  for (auto& [id, which] : state.containers) {
    auto before = which.what.volumes;
    use_present_sizes(self, which.what.volumes);
    for (size_t i = 0; i < before.size(); ++i)
      if (before[i] != which.what.volumes[i]
          && which.overfull_volumes.contains(
            volume_directory(state.options.work_dir, before[i])))
        read_only.insert(id);
  }
  for (const auto& id : read_only)
    kill_over_limit(self, id, v1::TaskStatus::REASON_CONTAINER_LIMITATION_DISK,
                    "its overfull volume has grown, and only a new start "
                    "mounts it writable");
}

} // namespace agora
