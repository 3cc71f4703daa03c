// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/sandbox/staged_volumes.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "runtime/validation/volume_work.hpp"

namespace agora {

/// A volume whose files a backup reads, or a restore writes.
struct worked_volume {
  std::string name;
  resource_tag tag;
  std::filesystem::path directory;
};

inline std::vector<worked_volume>
worked_volumes(const std::filesystem::path& work_dir,
               const v1::VolumeWork& work) {
  std::vector<worked_volume> all;
  if (runs_in_app(work) || work.type() == v1::VolumeWork::LIST)
    return all;
  for (const auto& one : work.volumes())
    if (auto tag = tag_from_wire(work.type() == v1::VolumeWork::VERIFY
                                   ? scratch_volume(work, one)
                                   : one.resource());
        tag && tag->volume() != nullptr)
      all.push_back({one.name(), *tag,
                     work.type() == v1::VolumeWork::RESTORE
                       ? staging_directory(work_dir, work.transfer(), *tag)
                       : volume_directory(work_dir, *tag)});
  return all;
}

} // namespace agora
