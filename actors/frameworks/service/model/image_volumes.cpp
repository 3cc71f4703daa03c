// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/image_volumes.hpp"

#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/docker_rules.hpp"
#include "actors/frameworks/definition/external_volumes.hpp"
#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "runtime/resources/named_volumes.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// The name tells them from the user's own, also in an exported definition.
constexpr const char* image_volume_prefix = "image-volume-";

bool excludes_volumes(const App& app) {
  return app.has_canary() || app.has_autoscale() || app.daemon()
         || app.preemptible();
}

/// `agora up` gives its apps shared volumes, which exclude persistent ones.
bool may_become_resident(const App& app) {
  return !excludes_volumes(app) && !has_restart_policy(app)
         && !app.has_failover() && !has_external_volume(app)
         && shared_volumes_of(app).empty()
         && !app.labels().contains("compose.project");
}

bool has_volume_named(const App& app, const std::string& name) {
  return std::ranges::count(app.container().volumes(), name,
                            &AppVolume::container_path)
         > 0;
}

void mount_image_volume(App& app, const AppVolume& volume,
                        const std::string& path) {
  if (!is_resident(app)) {
    if (app.role() == "*")
      app.set_role(default_volume_role);
    app.mutable_upgrade_strategy()->set_minimum_health_capacity(0.5);
    app.mutable_upgrade_strategy()->set_maximum_over_capacity(0);
    app.clear_unreachable_strategy();
    app.mutable_unreachable_strategy()->set_disabled(true);
    set_defaults(*app.mutable_unreachable_strategy());
  }
  *app.mutable_container()->add_volumes() = volume;
  auto& mount = *app.mutable_container()->add_host_volumes();
  mount.set_container_path(path);
  mount.set_host_path(volume.container_path());
  set_defaults(mount);
}

} // namespace

bool needs_image_volumes(const App& app) {
  // The default, 1, does not tell what the user wants.
  auto over = app.upgrade_strategy().maximum_over_capacity();
  auto rolls = excludes_volumes(app) || (over > 0 && over < 1)
               || (app.instances() > 1 && !app.numbered() && !is_resident(app));
  return !rolls && !app.discard_volumes()
         && !app.docker_rules().discard_volumes();
}

bool gets_image_volumes(const App& app) {
  return has_image(app) && needs_image_volumes(app) && may_become_resident(app)
         && !app.has_executor();
}

bool discards_volumes(const App& app) {
  // `agora up` sets the latter by itself, for every service that rolls.
  return app.discard_volumes()
         || (app.docker_rules().discard_volumes()
             && !app.labels().contains("compose.project"));
}

std::vector<std::string> image_volume_paths(const App& app) {
  std::vector<std::string> paths;
  for (const auto& mount : app.container().host_volumes())
    if (mount.host_path().starts_with(image_volume_prefix))
      paths.push_back(mount.container_path());
  return paths;
}

bool add_image_volume(App& app, const std::string& path) {
  constexpr int image_volumes_limit = 16;
  constexpr uint32_t image_volume_mib = 512;
  auto number = app.container().volumes_size();
  if (!may_become_resident(app) || number >= image_volumes_limit
      || !path.starts_with('/'))
    return false;
  AppVolume volume;
  do
    volume.set_container_path(image_volume_prefix + std::to_string(number++));
  while (has_volume_named(app, volume.container_path()));
  volume.mutable_persistent()->set_size(image_volume_mib);
  set_defaults(*volume.mutable_persistent());
  set_defaults(volume);
  mount_image_volume(app, volume, path);
  return true;
}

void inherit_image_volumes(const App& before, App& after) {
  if (!has_image(after) || !may_become_resident(after))
    return;
  for (const auto& volume : before.container().volumes())
    for (const auto& mount : before.container().host_volumes())
      if (const auto& name = volume.container_path();
          name.starts_with(image_volume_prefix) && mount.host_path() == name
          && !has_volume_named(after, name)
          && std::ranges::count(after.container().host_volumes(),
                                mount.container_path(),
                                &HostVolume::container_path)
               == 0)
        mount_image_volume(after, volume, mount.container_path());
}

} // namespace agora::service
