// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/predecessor.hpp"

#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/service/model/image_volumes.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "runtime/validation/container_options.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// Each version has its own, so that a rolling release never returns to the
/// data of the release before the last.
std::string retained_name_of(const std::string& app,
                             const InstanceRecord& record) {
  auto number = record.has_number() ? record.number() : record.container();
  return app.substr(1) + "." + std::to_string(record.config()) + "."
         + std::to_string(number);
}

bool has_started_peer(const service_entry& service,
                      const InstanceRecord& record) {
  return std::ranges::any_of(service.instances, [&](const auto& entry) {
    const auto& other = entry.second.record;
    return &other != &record && other.has_started_at();
  });
}

/// Whether an instance that lacks a volume must fail, so that the app gets one.
bool must_mount(const service_entry& service, const Spec& spec) {
  const auto* target = service.target();
  if (spec.has_pod() || target == nullptr || !gets_image_volumes(spec.app()))
    return false;
  // Where the user has chosen the volumes, the data follows the reservation.
  if (std::ssize(image_volume_paths(spec.app()))
      < spec.app().container().volumes_size())
    return false;
  // Only the target can get volumes. An older version must not start empty once
  // they have its data.
  if (target->config() != spec.config())
    return is_resident(target->app());
  // It cannot get them while a replica runs, which must not bar the others.
  return spec.app().instances() <= 1
         || std::ranges::none_of(service.instances, [&](const auto& entry) {
              return entry.second.record.config() == spec.config()
                     && entry.second.is_running();
            });
}

} // namespace

void add_image_volumes(v1::TaskInfo& task, const service_entry& service,
                       const Spec& spec, const InstanceRecord& record) {
  const auto& app = spec.app();
  if (!agora::has_image(task.has_executor() ? task.executor().container()
                                            : task.container()))
    return;
  auto* container = task.has_executor()
                      ? task.mutable_executor()->mutable_container()
                      : task.mutable_container();
  auto& volumes = *container->mutable_image_volumes();
  for (auto& path : image_volume_paths(app))
    volumes.add_copied_paths(std::move(path));
  if (discards_volumes(app))
    return;
  volumes.set_name(retained_name_of(app.id(), record)
                   + (spec.has_pod() ? "." + task.name() : ""));
  volumes.set_needs_mounts(must_mount(service, spec));
  if (app.instances() <= 1 && !has_started_peer(service, record))
    *volumes.mutable_former_names() = service.record.predecessor().names();
}

void note_predecessor(service_table& table, service_entry& service,
                      const std::string& id) {
  const auto& which = service.instances.at(id);
  const auto& record = which.record;
  const auto* target = service.target();
  if (!record.has_started_at() || record.tasks().empty())
    return;
  const auto& task = record.tasks(0);
  auto leaves_data
    = target != nullptr && !target->has_pod() && has_image(target->app())
      && target->app().instances() <= 1 && !record.has_reservation()
      && task.state() != v1::TASK_GONE_BY_OPERATOR
      && task.state() != v1::TASK_UNKNOWN && !has_started_peer(service, record);
  if (!leaves_data && !service.record.has_predecessor())
    return;
  table.edit(service, [&](ServiceRecord& edited) {
    edited.clear_predecessor();
    if (!leaves_data)
      return;
    auto& predecessor = *edited.mutable_predecessor();
    predecessor.set_agent_id(record.agent_id());
    predecessor.set_host(record.host());
    predecessor.set_has_data(which.has_retainable_data);
    predecessor.add_names(retained_name_of(service.id, record));
    // The data of a task that an older scheduler has launched goes by its id.
    predecessor.add_names(task_id_of(id, task));
  });
}

const Predecessor* binding_predecessor(const service_table& table,
                                       const service_entry& service,
                                       const Spec& spec) {
  const auto& predecessor = service.record.predecessor();
  const auto& app = spec.app();
  return service.record.has_predecessor() && is_resident(app)
             && app.instances() <= 1 && !discards_volumes(app)
             && (predecessor.has_data() || !image_volume_paths(app).empty())
             && table.reservations_of(service.id).empty()
             && service.record.lost_data().empty()
           ? &predecessor
           : nullptr;
}

bool inherits_data(const service_entry& service, const instance& which,
                   const App& release) {
  return which.has_retainable_data
         && (which.record.has_reservation()
             || (gets_image_volumes(release) && release.instances() <= 1
                 && !has_started_peer(service, which.record)));
}

} // namespace agora::service
