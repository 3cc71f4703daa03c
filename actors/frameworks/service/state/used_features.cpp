// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/used_features.hpp"

#include "actors/frameworks/definition/app_parameters.hpp"
#include "actors/frameworks/definition/cluster_keys.hpp"
#include "actors/frameworks/definition/key_guards.hpp"
#include "actors/frameworks/definition/task_network.hpp"

#include <algorithm>

namespace agora::service {

namespace {

const key_guards& spec_guards() {
  static const key_guards guards{*Spec::descriptor(), key::feature};
  return guards;
}

void add_features(const Spec& spec, kit::feature_set& used) {
  spec_guards().add_used(spec, used);
  auto add = [&](std::string_view which, bool is_used) {
    if (is_used)
      used.insert(which);
  };
  const auto& app = spec.app();
  const auto& docker = app.container().docker();
  add(kit::feature::named_networks, has_named_network(app));
  add(kit::feature::cluster_network, is_on_cluster_network(app));
  // Older schedulers pass all parameters to the agent, which refuses the
  // others.
  add(kit::feature::docker_parameters,
      !std::ranges::all_of(docker.parameters(), is_for_agent));
  // Older schedulers would launch such a definition.
  add(kit::feature::inferred_definitions, spec.inferred());
  add(kit::feature::sleep, app.autoscale().min() == 0);
  for (const auto& volume : app.container().volumes())
    add(kit::feature::disks, volume.persistent().type() != "root");
  for (const auto& container : spec.pod().containers()) {
    for (const auto& mount : container.volume_mounts())
      for (const auto& volume : spec.pod().volumes())
        add(kit::feature::read_only_volumes,
            mount.read_only() && volume.has_persistent()
              && volume.name() == mount.name());
  }
}

} // namespace

kit::feature_set declared_features() {
  return spec_guards().declared();
}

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
