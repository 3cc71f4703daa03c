// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/used_features.hpp"

#include "actors/frameworks/definition/app_parameters.hpp"
#include "actors/frameworks/definition/cluster_keys.hpp"
#include "actors/frameworks/definition/external_volumes.hpp"
#include "actors/frameworks/definition/task_network.hpp"

#include <algorithm>

namespace agora::service {

namespace {

void add_features(const Spec& spec, kit::feature_set& used) {
  using enum kit::feature;
  auto add = [&](kit::feature which, bool is_used) {
    if (is_used)
      used.insert(which);
  };
  const auto& app = spec.app();
  const auto& docker = app.container().docker();
  add(named_networks, has_named_network(app));
  add(cluster_network, is_on_cluster_network(app));
  add(external_volumes, has_external_volume(app) || app.has_csi());
  add(executors, app.has_executor());
  add(pull_config, docker.has_pull_config());
  add(shared_cgroups, spec.pod().legacy_shared_cgroups());
  // Older schedulers pass all parameters to the agent, which refuses the
  // others.
  add(docker_parameters,
      !std::ranges::all_of(docker.parameters(), is_for_agent));
  // Older schedulers would launch such a definition.
  add(inferred_definitions, spec.inferred());
  add(canary, app.has_canary());
  add(canary_criteria, app.canary().has_max_client_error_percent()
                         || app.canary().has_max_extra_latency_ms()
                         || app.canary().has_check());
  add(autoscale, app.has_autoscale());
  add(kit::feature::sleep, app.autoscale().min() == 0);
  add(backups, app.has_backup());
  add(backup_trials, app.backup().has_verify());
  add(preemption, app.preemptible());
  add(compose, !app.aliases().empty() || !app.before().empty()
                 || !app.init().empty() || !app.after_jobs().empty()
                 || app.docker_defaults()
                 || std::ranges::any_of(app.files(), &ConfigFile::has_base64)
                 || std::ranges::any_of(app.container().host_volumes(),
                                        &HostVolume::has_shared));
  for (const auto& check : app.health_checks())
    add(compose, check.from_image() || check.has_unhealthy_after());
  for (const auto& volume : app.container().volumes())
    add(disks, volume.persistent().type() != "root"
                 || volume.persistent().has_profile_name());
  for (const auto& container : spec.pod().containers()) {
    add(pull_config, container.image().has_pull_config());
    for (const auto& mount : container.volume_mounts())
      for (const auto& volume : spec.pod().volumes())
        add(read_only_volumes, mount.read_only() && volume.has_persistent()
                                 && volume.name() == mount.name());
  }
}

} // namespace

kit::feature_set features_of(std::initializer_list<const Spec*> specs) {
  kit::feature_set used;
  for (const auto* spec : specs)
    if (spec != nullptr)
      add_features(*spec, used);
  return used;
}

kit::feature_set features_of(const ReservationRecord& record) {
  kit::feature_set used;
  for (const auto& part : record.resources())
    if (part.disk().has_source())
      used.insert(kit::feature::disks);
  if (record.has_used_volumes() || record.has_former_id())
    used.insert(kit::feature::volume_changes);
  return used;
}

} // namespace agora::service
