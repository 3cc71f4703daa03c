// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/validation/volume_work.hpp"

#include "runtime/base/words.hpp"

#include <set>

namespace agora {

bool runs_in_app(const v1::VolumeWork& work) {
  return work.type() == v1::VolumeWork::FEED
         || (work.type() == v1::VolumeWork::BACKUP
             && work.form() == v1::VolumeWork::COMMAND);
}

v1::Resource scratch_volume(const v1::VolumeWork& work,
                            const v1::VolumeWork::Volume& volume) {
  auto scratch = volume.resource();
  // An empty one must go to the copy's user, as a new volume does.
  if (work.form() == v1::VolumeWork::COMMAND)
    scratch.clear_shared();
  auto& disk = *scratch.mutable_disk();
  disk.mutable_persistence()->set_id(scratch_prefix
                                     + std::to_string(std::hash<std::string>{}(
                                       work.transfer() + "/" + volume.name())));
  disk.mutable_volume()->set_container_path(volume.container_path());
  return scratch;
}

status validate_volume_work(const v1::VolumeWork& work) {
  constexpr size_t name_bytes = 255;
  constexpr size_t volumes_limit = 64;
  auto needs = [](const std::string& what) {
    return fail(errc::invalid_argument, "volume_work needs " + what);
  };
  if (work.type() == v1::VolumeWork::UNKNOWN || work.app().empty())
    return needs("a type and an app");
  // They become restic's tags, which commas separate.
  if (!is_token(work.tenant() + work.app() + work.instance() + work.lineage(),
                "-_./:@+#", 4 * name_bytes))
    return needs(
      "a tenant, app, instance and lineage of letters, digits and -_./:@+#");
  std::set<std::string> names{".", ".."};
  for (const auto& one : work.volumes())
    if (!is_token(one.name(), "-_.", name_bytes)
        || !names.insert(one.name()).second || names.size() > volumes_limit + 2)
      return needs(
        "at most 64 volumes, with different names of letters, digits and -_.");
  if (work.type() == v1::VolumeWork::VERIFY)
    return work.command().empty() ? needs("a command") : status{};
  if (runs_in_app(work) && (work.command().empty() || !work.has_task_id()))
    return needs("a command, and the task in which it runs");
  if (work.type() == v1::VolumeWork::BACKUP)
    return runs_in_app(work) || !work.volumes().empty()
             ? status{}
             : needs("volumes or a command");
  return work.type() == v1::VolumeWork::LIST
             || is_token(work.backup(), "", name_bytes)
           ? status{}
           : needs("the id of a backup");
}

} // namespace agora
