// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/codec/volume_codec.hpp"

#include "actors/frameworks/definition/constraint_codec.hpp"
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "runtime/validation/container_options.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr int volumes_limit = 16;

void validate_paths(const std::vector<std::string>& paths,
                    const std::string& list, const char* key, findings& found) {
  if (!found.require(paths.size() <= volumes_limit, list,
                     "has more than " + std::to_string(volumes_limit)
                       + " items"))
    return;
  for (size_t i = 0; i < paths.size(); ++i) {
    auto bad = check_container_path(paths[i]);
    for (size_t j = 0; j < i && !bad; ++j)
      bad = check_paths_apart(paths[j], paths[i]);
    if (bad)
      found.require(false, item_path(list, i) + "/" + key, text_of(bad));
  }
}

void validate_persistent(const Persistent& wanted, const std::string& path,
                         findings& found) {
  constexpr int disk_constraints_limit = 32;
  const auto& type = wanted.type();
  found.require(wanted.size() > 0, path + "/size", "must be at least 1 (MiB)");
  found.require(type == "root" || type == "path" || type == "mount",
                path + "/type", "must be root, path or mount");
  found.require(!wanted.has_max_size()
                  || (type == "mount" && wanted.max_size() >= wanted.size()),
                path + "/maxSize",
                "is only for the type mount, and must not be less than size");
  if (type == "root" && wanted.has_profile_name())
    found.warn(path + "/profileName",
               "no root disk has a profile, so no instance can start; set the "
               "type mount or path");
  found.require(
    wanted.constraints_size() <= (type == "root" ? 0 : disk_constraints_limit),
    path + "/constraints",
    "is only for the types mount and path, and has at most 32 items");
  size_t index = 0;
  for (const auto& one : wanted.constraints())
    if (auto place = item_path(path + "/constraints", index++); found.require(
          one.field_name() == "path"
            && (one.operator_() == Constraint::LIKE
                || one.operator_() == Constraint::UNLIKE),
          place, "must be [path, LIKE or UNLIKE, regular expression]"))
      validate_constraint(one, place, found);
}

void set_exclusive_defaults(json_value& scheduling, const char* upgrade_key,
                            double capacity) {
  if (scheduling.is_null())
    scheduling = json_object{};
  if (scheduling["unreachableStrategy"].is_null())
    scheduling.set("unreachableStrategy", "disabled");
  auto upgrade = scheduling.take(upgrade_key);
  if (upgrade.is_null())
    upgrade = json_object{};
  if (upgrade.is<json_object>())
    for (auto [key, value] : {std::pair{"minimumHealthCapacity", capacity},
                              std::pair{"maximumOverCapacity", 0.0}})
      if (upgrade[key].is_null())
        upgrade.set(key, value);
  scheduling.set(upgrade_key, std::move(upgrade));
}

} // namespace

void set_resident_defaults(json_value& definition, json_value& scheduling,
                           const char* upgrade_key) {
  if (definition["role"].is_null() || definition["role"].text() == "*")
    definition.set("role", default_resident_role);
  set_exclusive_defaults(scheduling, upgrade_key, 0.5);
}

bool has_exclusive_mount(const json_value& app) {
  return std::ranges::any_of(
    app["container"]["volumes"].items(), [](const json_value& one) {
      return !is_blank(one["external"])
             || (!one["shared"].is_null()
                 && ascii_lower(one["mode"].text()) != "ro");
    });
}

void set_writer_defaults(json_value& app) {
  set_exclusive_defaults(app, "upgradeStrategy", 0);
}

void validate_residency(const App& app, const std::string& path,
                        const std::string& volumes_path, findings& found) {
  if (!is_resident(app))
    return;
  std::vector<std::string> paths;
  for (const auto& volume : app.container().volumes()) {
    auto place = item_path(volumes_path, paths.size());
    paths.push_back(volume.container_path());
    validate_persistent(volume.persistent(), place + "/persistent", found);
    found.require(volume.mode() == "RW", place + "/mode", "must be RW");
  }
  validate_paths(paths, volumes_path,
                 volumes_path == path + "/volumes" ? "name" : "containerPath",
                 found);
  found.require(
    app.upgrade_strategy().maximum_over_capacity() == 0,
    path + "/upgradeStrategy/maximumOverCapacity",
    "must be 0 with persistent volumes: one volume serves one instance");
  found.require(app.unreachable_strategy().disabled(),
                path + "/unreachableStrategy",
                "must be \"disabled\" with persistent volumes: an instance "
                "waits for its data");
}

void validate_mounts(const Pod& pod, const Container& container,
                     const std::string& path, findings& found) {
  std::vector<std::string> paths;
  size_t index = 0;
  for (const auto& mount : container.volume_mounts()) {
    auto place = item_path(path + "/volumeMounts", index++);
    auto volume
      = std::ranges::find(pod.volumes(), mount.name(), &Pod::Volume::name);
    if (!found.require(
          volume != pod.volumes().end()
            && (!volume->has_persistent()
                || std::ranges::count(container.volume_mounts(), mount.name(),
                                      &Container::VolumeMount::name)
                     == 1),
          place + "/name",
          "must name a volume of the pod; a persistent one only once"))
      continue;
    auto bad = check_volume(
      {volume_option::kind::group, mount.name(), mount.mount_path()});
    if (volume->has_persistent())
      paths.push_back(link_of(mount));
    if (!volume->has_persistent() || mount.mount_path().starts_with('/'))
      found.require(!bad, place + "/mountPath", bad ? text_of(bad) : "");
  }
  validate_paths(paths, path + "/volumeMounts", "mountPath", found);
}

} // namespace agora::service
