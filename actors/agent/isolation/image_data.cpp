// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/image_data.hpp"

#include "actors/agent/isolation/confinement.hpp"
#include "actors/agent/isolation/image_conventions.hpp"
#include "actors/agent/isolation/image_trees.hpp"
#include "actors/agent/sandbox/retained_volumes.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/words.hpp"
#include "runtime/isolation/image_cache.hpp"
#include "runtime/isolation/image_config.hpp"
#include "runtime/resources/named_volumes.hpp"

#include <algorithm>
#include <mutex>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// In a container's directory: a link to the lines of its data_note.
constexpr const char* data_note_link = "retained-as";
/// In a container's directory: the data on its way from and to retention.
constexpr const char* incoming_data = "incoming";
constexpr const char* outgoing_data = "outgoing";

struct data_note {
  uint32_t root_id = 0;
  std::string role;
  std::string framework;
  std::string name;

  /// The prefix keeps it from passing for a persistent volume.
  [[nodiscard]] volume_remove as_volume(const fs::path& work_dir) const {
    auto id = "image-volumes." + name;
    return {volume_directory(work_dir, role, id), framework,
            std::chrono::system_clock::now(), role, id};
  }
};

data_note data_note_of(const container_config& config) {
  auto role = config.role.empty() ? config.confinement.role() : config.role;
  // An app of `*` changes to this role when it gets its first volume.
  return {root_id_of(config),
          role.empty() || role == "*" ? default_volume_role : role,
          config.framework, config.options.image_volumes.name()};
}

/// No VOLUMEs if the container has not got its image.
image_defaults leased_defaults(const fs::path& work_dir,
                               const container_id& container) {
  auto image
    = read_image_defaults(image_cache{work_dir}.lease_of(container.text()));
  return image ? std::move(*image) : image_defaults{};
}

/// Two instances must neither take one volume, nor choose one name.
std::mutex& retention_mutex() {
  static std::mutex mutex;
  return mutex;
}

status retain_tree(const fs::path& tree, const data_note& note,
                   const fs::path& work_dir) {
  if (!has_data_below(tree, "/"))
    return {};
  shift_owners(tree, note.root_id, 0);
  auto volume = note.as_volume(work_dir);
  const std::lock_guard turn{retention_mutex()};
  // Replicas share a name, and may end within the same second.
  if (auto newest = find_retained(volume.directory, volume.owner);
      !newest.empty())
    volume.now = std::max(
      volume.now, std::chrono::system_clock::from_time_t(
                    std::strtoll(newest.filename().c_str(), nullptr, 10) + 1));
  return retain_volume(volume, tree);
}

/// Moves the newest data of the container's own name, or else of a former one,
/// to `tree`.
status claim_tree(const container_config& config, const fs::path& work_dir,
                  const fs::path& tree) {
  auto note = data_note_of(config);
  const auto& former = config.options.image_volumes.former_names();
  std::vector names{note.name};
  names.insert(names.end(), former.begin(), former.end());
  const std::lock_guard turn{retention_mutex()};
  for (const auto& name : names) {
    note.name = name;
    if (auto retained
        = find_retained(note.as_volume(work_dir).directory, note.framework);
        !retained.empty())
      return move_retained(retained, tree);
  }
  return {};
}

/// The container's empty persistent volumes by their paths, inner ones first.
std::map<std::string, fs::path, std::greater<>>
empty_volumes_of(const container_start& what, const fs::path& work_dir) {
  std::map<std::string, fs::path, std::greater<>> volumes;
  for (const auto& tag : what.volumes)
    for (const auto& mount : what.config->options.volumes)
      if (std::error_code ignored;
          !tag.is_shared() && mounts_whole_volume(mount, tag)
          && fs::is_empty(volume_directory(work_dir, tag), ignored))
        volumes[mount.to] = volume_directory(work_dir, tag);
  return volumes;
}

} // namespace

image_data::image_data(fs::path work_dir) : work_dir_(std::move(work_dir)) {
  // nop
}

status image_data::note(const container_start& what) const {
  if (!what.config || what.config->options.image_volumes.name().empty()
      || leased_defaults(work_dir_, what.container).volumes.empty())
    return {};
  auto note = data_note_of(*what.config);
  auto own = container_directory(work_dir_, what.container.text());
  std::error_code code;
  fs::create_symlink(join_words({std::to_string(note.root_id), note.role,
                                 note.framework, note.name},
                                "\n"),
                     own / data_note_link, code);
  if (code == std::errc::file_exists)
    return {};
  return code ? path_failure("make", own / data_note_link, code.value())
              : sync_upwards(own, 2);
}

status image_data::take(const container_start& what) const {
  const auto& options = what.config->options;
  auto image = leased_defaults(work_dir_, what.container);
  if (options.image_volumes.name().empty() || image.volumes.empty())
    return {};
  auto own = container_directory(work_dir_, what.container.text());
  auto tree = own / incoming_data;
  if (auto err = note(what))
    return err;
  if (auto err = claim_tree(*what.config, work_dir_, tree))
    return err;
  for (const auto& [path, volume] : empty_volumes_of(what, work_dir_))
    if (has_data_below(tree, path))
      if (auto err = move_into_volume(
            tree, path, image_cache{work_dir_}.lease_of(what.container.text()),
            volume))
        return err;
  auto rest = data_note_of(*what.config);
  shift_owners(tree, 0, rest.root_id);
  for (const auto& path : unmounted_volumes(options, image))
    if (auto err = move_subtree(tree, path, own / "upper"))
      return err;
  rest.name += ".rest";
  return retain_tree(tree, rest, work_dir_);
}

status image_data::retain(const container_id& container) const {
  auto own = container_directory(work_dir_, container.text());
  std::error_code missing;
  auto lines = split_words(
    fs::read_symlink(own / data_note_link, missing).string(), "\n");
  if (lines.size() < 4)
    return {};
  const data_note note{
    static_cast<uint32_t>(std::strtoul(lines[0].c_str(), nullptr, 10)),
    lines[1], lines[2], lines[3]};
  // A VOLUME inside another comes later, and has moved with that one by then.
  for (auto image = leased_defaults(work_dir_, container);
       const auto& path : image.volumes)
    if (has_data_below(own / "upper", path))
      if (auto err = move_subtree(own / "upper", path, own / outgoing_data))
        return err;
  // A start that has failed may not have used it.
  auto err = retain_tree(own / incoming_data, note, work_dir_);
  return err ? err : retain_tree(own / outgoing_data, note, work_dir_);
}

} // namespace agora
