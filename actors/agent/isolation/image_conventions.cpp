// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/image_conventions.hpp"

#include "actors/agent/isolation/host_view.hpp"
#include "actors/agent/isolation/withdrawn_uploads.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/words.hpp"
#include "runtime/isolation/image_config.hpp"
#include "runtime/isolation/volume_seed.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/process/files/file_commands.hpp"
#include "runtime/process/user_namespace.hpp"

#include <algorithm>
#include <unistd.h>

namespace agora {

void add_image_volumes(const image_defaults& defaults, isolation_spec& spec) {
  std::vector<mount_spec> volumes;
  for (const auto& path : defaults.volumes)
    // What is mounted there may be a file.
    if (std::ranges::count(spec.mounts, path, &mount_spec::target) == 0)
      volumes.push_back({spec.read_only_root ? mount_spec::kind::keep_writable
                                             : mount_spec::kind::directory,
                         path});
  // They come first, so that they touch the overlay only.
  spec.mounts.insert(spec.mounts.begin(), volumes.begin(), volumes.end());
}

bool starts_in_root(const container_start& what,
                    const std::filesystem::path& image,
                    const image_defaults& defaults) {
  const auto& command = what.command;
  if (what.config->docker_defaults)
    return defaults.working_directory.empty();
  if (!defaults.working_directory.empty() || !command.value().empty()
      || !command.uris().empty() || what.config->options.entrypoint)
    return false;
  auto line
    = join_words(defaults.entrypoint) + " "
      + (command.arguments().empty() ? join_words(defaults.command) : "");
  constexpr size_t line_bytes = 4096;
  return std::ranges::any_of(
    split_words(line.substr(0, line_bytes), " ;"), [&](const auto& word) {
      auto file = stat_in_image(image, word);
      return !word.starts_with('/') && file && S_ISREG(file->st_mode);
    });
}

std::vector<std::string> unmounted_volumes(const container_options& options,
                                           const image_defaults& defaults) {
  auto paths = defaults.volumes;
  std::erase_if(paths, [&](const std::string& path) {
    return std::ranges::any_of(
      options.volumes, [&](const volume_option& mount) {
        return mount.to.starts_with('/') && path_within(path, mount.to);
      });
  });
  return paths;
}

std::vector<std::string> unkept_volumes(const container_options& options,
                                        const std::filesystem::path& image,
                                        const image_defaults& defaults) {
  // They travel in a status update.
  constexpr size_t paths_limit = 17;
  if (!options.image_volumes.needs_mounts()
      && !(options.docker_rules && options.docker_rules->needs_volumes()))
    return {};
  auto paths = unmounted_volumes(options, defaults);
  // A volume is a directory, and cannot be mounted on a file.
  std::erase_if(paths, [&](const std::string& path) {
    auto file = stat_in_image(image, path);
    return (file && !S_ISDIR(file->st_mode)) || path == "/etc/hosts"
           || path == "/etc/hostname" || path == "/etc/resolv.conf";
  });
  paths.resize(std::min(paths.size(), paths_limit));
  return paths;
}

bool mounts_whole_volume(const volume_option& mount, const resource_tag& tag) {
  return mount.source == volume_option::kind::sandbox
         && mount.to.starts_with('/')
         && path_within(mount.from, tag.volume()->container_path) == ".";
}

void use_docker_variables(provisioned_container& made) {
  std::erase_if(made.environment, [](const auto& variable) {
    return variable.first != "HOME";
  });
  if (auto& home = made.environment.at(0).second; home == image_sandbox)
    home = "/";
  made.image.environment.push_back(
    std::string{files::image_volumes_variable} + "="
    + to_json(to_json_array(made.image.volumes)));
}

std::vector<std::filesystem::path>
watched_volumes(const container_start& what,
                const std::filesystem::path& work_dir) {
  std::vector<std::filesystem::path> watched;
  const auto& rules = what.config->options.docker_rules;
  for (const auto& tag : what.volumes)
    if (rules
        && std::ranges::count(rules->watched_paths(),
                              tag.volume()->container_path)
             > 0)
      watched.push_back(volume_directory(work_dir, tag));
  return watched;
}

status adapt_volumes(const container_start& what,
                     const std::filesystem::path& image,
                     const std::filesystem::path& work_dir) {
  for (const auto& tag : what.volumes)
    for (const auto& mount : what.config->options.volumes) {
      if (!mounts_whole_volume(mount, tag))
        continue;
      auto path = volume_directory(work_dir, tag);
      if (what.config->docker_defaults
          || std::ranges::count(
               what.config->options.image_volumes.copied_paths(), mount.to)
               > 0) {
        const auto& rules = what.config->options.docker_rules;
        auto copies
          = !rules || std::ranges::count(rules->no_copy_paths(), mount.to) == 0;
        if (auto err = seed_volume(image, mount.to, path, copies))
          return err;
        continue;
      }
      auto covered = stat_in_image(image, mount.to);
      if (tag.is_shared() || !covered || covered->st_gid == 0
          || covered->st_gid >= mapped_ids)
        continue;
      if (struct stat info{};
          ::lstat(path.c_str(), &info) != 0
          || (info.st_uid == 0
              && ::lchown(path.c_str(), 0, covered->st_gid) != 0))
        return fail(errc::io_failed,
                    "cannot change the group of " + path.string());
    }
  return undo_withdrawn_uploads(what, work_dir);
}

} // namespace agora
