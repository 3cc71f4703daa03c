// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/spec_needs.hpp"

#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/service/codec/pod_codec.hpp"
#include "actors/frameworks/service/model/residency.hpp"

#include <algorithm>

namespace agora::service {

kit::task_needs needs_of(const Spec& spec) {
  auto needs = needs_of(spec.app());
  if (!spec.has_pod())
    return needs;
  needs.scalars = {};
  const auto& own = spec.pod().executor_resources();
  add_scalars(needs.scalars, own.cpus(), own.mem(), own.disk());
  for (const auto& container : spec.pod().containers()) {
    const auto& part = container.resources();
    add_scalars(needs.scalars, part.cpus(), part.mem(), part.disk(),
                part.gpus());
  }
  return needs;
}

agent_needs agent_needs_of(const Spec& spec) {
  agent_needs needs;
  if (!spec.has_pod())
    add_process_needs(spec.app(), needs);
  const auto& pod = spec.pod();
  for (const auto& container : pod.containers()) {
    add_process_needs(container_app(spec, container), needs);
    // A writable persistent volume may be a mere link; all others are mounted.
    for (const auto& mount : container.volume_mounts())
      if (mount.read_only()
          || !std::ranges::find(pod.volumes(), mount.name(), &Pod::Volume::name)
                ->has_persistent())
        needs.features.insert("namespaces");
  }
  if (pod.has_linux_info()) {
    v1::ContainerInfo shared;
    add_linux_info(pod.linux_info(), shared);
    needs.add_container(shared);
  }
  add_network_needs(spec.app(), needs);
  return needs;
}

kit::constraint_matcher constraints_of(const Spec& spec,
                                       const service_context& context,
                                       const service_entry& service) {
  kit::constraint_matcher matcher{constraints_of(spec.app()),
                                  context.home_region};
  if (is_resident(spec.app())) {
    for (const auto& id : context.table.reservations_of(service.id))
      if (const auto& record = context.table.reservations.at(id);
          record.state() != ReservationRecord::RELEASING)
        matcher.add_peer(matcher.place_of(record.place()));
    return matcher;
  }
  // Declared here, so that its memory serves all instances.
  kit::task_place place;
  for (const auto& [id, one] : service.instances) {
    const auto& record = one.record;
    if (record.config() != spec.config() || one.leaving
        || (!record.stopping()
            && !one.is_active(spec.app().unreachable_strategy(), context.now)))
      continue;
    place.agent = record.agent_id();
    place.zone
      = record.has_zone() ? std::optional{record.zone()} : std::nullopt;
    place.values.assign(record.placement().begin(), record.placement().end());
    matcher.add_peer(place, record.stopping());
  }
  return matcher;
}

void set_place(InstanceRecord& record, const kit::task_place& place) {
  record.set_agent_id(place.agent);
  if (place.zone)
    record.set_zone(*place.zone);
  record.mutable_placement()->Assign(place.values.begin(), place.values.end());
}

} // namespace agora::service
