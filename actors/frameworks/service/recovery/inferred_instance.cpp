// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/recovery/inferred_instance.hpp"

#include "actors/frameworks/service/configuration/instance_files.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/placement/reservation_planner.hpp"
#include "actors/frameworks/service/placement/spec_needs.hpp"
#include "actors/frameworks/service/placement/task_builder.hpp"
#include "actors/scheduler/managed_scheduler.hpp"
#include "runtime/contract/assigned_ports.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/tag_codec.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <charconv>

namespace agora::service {

namespace {

task_variables variables_of(const v1::TaskInfo& task) {
  task_variables all;
  for (const auto& variable : task.command().environment().variables())
    all[variable.name()] = variable.value();
  return all;
}

/// 0 unless the text is a number of this type.
template <class Number>
Number number_in(std::string_view text) {
  Number number = 0;
  const auto* end = text.data() + text.size();
  return std::from_chars(text.data(), end, number).ptr == end ? number
                                                              : Number{};
}

task_name name_of(const bare_instance::value_type& orphan) {
  return parse_task_id(orphan.status().task_id().value());
}

v1::Offer place_of(const bare_instance& tasks) {
  const auto& agent = tasks.front().agent();
  v1::Offer place;
  *place.mutable_agent_id() = tasks.front().task().agent_id();
  place.set_hostname(agent.hostname());
  *place.mutable_attributes() = agent.attributes();
  if (agent.has_domain())
    *place.mutable_domain() = agent.domain();
  return place;
}

/// On the host's network, PORT_n is the host port of service port n.
void infer_ports(const v1::TaskInfo& task, const task_variables& env,
                 App& app) {
  constexpr std::string_view prefix = "PORT_";
  for (const auto& port : task.discovery().ports().ports()) {
    auto& defined = *app.add_port_definitions();
    defined.set_protocol(port.protocol());
    if (port.has_name())
      defined.set_name(port.name());
    for (const auto& [name, value] : env)
      if (name.starts_with(prefix) && value == std::to_string(port.number())
          && defined.port() == 0 && task.container().network_infos().empty())
        defined.set_port(number_in<uint16_t>(name.substr(prefix.size())));
    app.set_require_ports(defined.port() == port.number());
    // Balancers choose their mode by it.
    if (task.health_check().http().port() == port.number())
      app.add_health_checks()->set_port_index(app.port_definitions_size() - 1);
  }
}

int index_of_volume(const std::string& id) {
  return number_in<uint8_t>(id.substr(id.rfind('.') + 1));
}

/// Tells apart the volumes that two containers mount at one path. Their names
/// are lost, so their indexes stand in.
void infer_mounts(const v1::TaskInfo& task, Container& container, Pod& pod) {
  for (const auto& tag : volumes_in(task.resources())) {
    auto name = std::to_string(index_of_volume(tag.volume()->id));
    auto& mount = *container.add_volume_mounts();
    mount.set_name(name);
    mount.set_mount_path(tag.volume()->container_path);
    if (std::ranges::count(pod.volumes(), name, &Pod::Volume::name) > 0)
      continue;
    auto& volume = *pod.add_volumes();
    volume.set_name(name);
    volume.mutable_persistent()->set_size(
      static_cast<uint32_t>(tag.volume()->size.milli() / 1000));
  }
}

Spec infer_spec(const bare_instance& tasks, const task_variables& env) {
  constexpr std::string_view label_prefix = "MARATHON_APP_LABEL_";
  Spec spec;
  spec.set_inferred(true);
  auto& app = *spec.mutable_app();
  app.set_id(name_of(tasks.front()).service);
  app.set_numbered(env.contains("AGORA_INSTANCE"));
  for (const auto& one : tasks)
    infer_ports(one.task(), env, app);
  if (!env.contains("MARATHON_CONTAINER_ID")) {
    for (const auto& label : tasks.front().task().labels().labels())
      if (label.key() != assigned_ports_label)
        (*app.mutable_labels())[label.key()] = label.value();
    return spec;
  }
  spec.mutable_pod()->set_id(app.id());
  for (const auto& [name, value] : env)
    if (name.starts_with(label_prefix))
      (*app.mutable_labels())[name.substr(label_prefix.size())] = value;
  for (const auto& one : tasks) {
    auto& container = *spec.mutable_pod()->add_containers();
    container.set_name(name_of(one).task);
    for (const auto& port : one.task().discovery().ports().ports())
      container.add_endpoints()->set_name(port.name());
    infer_mounts(one.task(), container, *spec.mutable_pod());
  }
  return spec;
}

resources reserved_by(const bare_instance& tasks) {
  resources sum;
  for (const auto& one : tasks) {
    auto amount = resources_from_wire(one.task().resources());
    auto own = amount ? converted_part(*amount) : resources{};
    // Several containers may mount one volume.
    auto mounted = sum.minus_saturated(without_shared(sum));
    if (auto err = sum.add(own.minus_saturated(mounted)))
      return {};
  }
  return sum.filtered([](const resource_tag& tag) {
    return tag.is_reserved() && !reservation_id_of(tag).empty();
  });
}

void infer_reservation(const bare_instance& tasks, RecoveryData& data) {
  auto reserved = reserved_by(tasks);
  if (reserved.empty())
    return;
  auto& record = *data.mutable_reservation();
  auto& app = *data.mutable_spec()->mutable_app();
  auto& volumes = *app.mutable_container()->mutable_volumes();
  volumes.Add();
  reserved.for_each_part(
    [&](std::string_view, const resource_value&, const resource_tag& tag) {
      data.mutable_instance()->set_reservation(reservation_id_of(tag));
      app.set_role(std::string{tag.role()});
    });
  for (const auto& tag : volumes_of(reserved)) {
    const auto& volume = *tag.volume();
    int index = index_of_volume(volume.id);
    while (volumes.size() <= index)
      volumes.Add();
    volumes[index].set_container_path(volume.container_path);
    volumes[index].mutable_persistent()->set_size(
      static_cast<uint32_t>(volume.size.milli() / 1000));
    if (tag.source() != nullptr)
      volumes[index].mutable_persistent()->set_type(
        tag.is_mount_disk() ? "mount" : "path");
  }
  record.set_role(app.role());
  record.set_instance(name_of(tasks.front()).instance);
  record.set_created_at(data.instance().staged_at());
  record.set_expects_data(true);
  if (app.numbered())
    record.set_number(data.instance().number());
  *record.mutable_place() = place_of(tasks);
  *record.mutable_resources() = resources_to_wire(reserved);
}

/// 0 for a port that is only in the container.
uint32_t host_port_of(const v1::Port& port) {
  for (const auto& label : port.labels().labels())
    if (label.key() == "network-scope" && label.value() == "container")
      return 0;
  return port.number();
}

/// Gives the record the version of `spec`, and its order of ports and tasks.
void arrange_like(const Spec& spec, const bare_instance& tasks,
                  InstanceRecord& record) {
  record.set_version(spec.version());
  record.set_config(spec.config());
  record.clear_ports();
  auto env = variables_of(tasks.front().task());
  const auto& own = tasks.front().task().discovery().ports().ports();
  for (const auto& port : spec.app().port_definitions()) {
    auto index = record.ports_size();
    auto of_app = index < own.size() ? host_port_of(own[index]) : 0;
    record.add_ports(spec.has_pod() ? number_in<uint16_t>(
                       env["EP_HOST_" + variable_name(port.name())])
                                    : of_app);
  }
  auto& all = *record.mutable_tasks();
  for (int i = 0; i < spec.pod().containers_size(); ++i) {
    const auto& name = spec.pod().containers(i).name();
    auto at = static_cast<int>(
      std::ranges::find(all, name, &InstanceRecord::Task::name) - all.begin());
    if (at == all.size()) {
      all.Add()->set_name(name);
      all[at].set_state(v1::TASK_FINISHED);
    }
    all.SwapElements(i, at);
  }
}

/// Without what the master adds, or what differs between two launches of one
/// definition. The environment tells the resources.
v1::TaskInfo comparable(v1::TaskInfo task, const v1::TaskInfo& defined) {
  task.clear_resources();
  task.clear_recovery_data();
  task.clear_exclusive_ports();
  task.clear_confinement();
  task.clear_volume_data();
  if (task.has_container())
    task.mutable_container()->clear_image_volumes();
  if (task.executor().has_container())
    task.mutable_executor()->mutable_container()->clear_image_volumes();
  auto& command = *task.mutable_command();
  command.clear_needs_volume_data();
  for (auto& file : *command.mutable_files())
    file.clear_content();
  if (!defined.command().has_user())
    command.clear_user();
  return task;
}

bool is_launch_of(const service_scope& scope, const Spec& spec,
                  const bare_instance& tasks, InstanceRecord record) {
  auto env = variables_of(tasks.front().task());
  address_lists lists;
  for (const auto& entry : spec.app().addresses())
    lists[entry.first].text = env[entry.first];
  auto given = catalog_variables(scope, lists);
  given["MARATHON_APP_VERSION"] = env["MARATHON_APP_VERSION"];
  auto launch = build_launch(spec, name_of(tasks.front()).instance, {}, record,
                             std::move(given));
  add_files(launch, scope, spec, record, lists);
  const auto& built = launch.has_launch()
                        ? launch.launch().task_infos()
                        : launch.launch_group().task_group().tasks();
  return std::ranges::all_of(tasks, [&](const auto& one) {
    auto same
      = std::ranges::find(built, one.task().name(), &v1::TaskInfo::name);
    return same != built.end()
           && google::protobuf::util::MessageDifferencer::Equivalent(
             comparable(*same, *same), comparable(one.task(), *same));
  });
}

void assign_definition(const service_context& context, const Spec& spec,
                       const bare_instance& tasks, InstanceRecord& record) {
  arrange_like(spec, tasks, record);
  service_entry without_peers;
  without_peers.id = spec.app().id();
  set_place(
    record,
    constraints_of(spec, context, without_peers).place_of(place_of(tasks)));
}

InstanceRecord infer_instance(const bare_instance& tasks,
                              const task_variables& env) {
  InstanceRecord record;
  record.set_host(tasks.front().agent().hostname());
  record.set_agent_port(tasks.front().agent_http_port());
  if (auto number = env.find("AGORA_INSTANCE"); number != env.end())
    record.set_number(number_in<uint16_t>(number->second));
  for (const auto& one : tasks) {
    auto& task = *record.add_tasks();
    task.set_name(name_of(one).task);
    task.set_has_health_check(one.task().has_health_check());
  }
  return record;
}

} // namespace

bool match_definition(const service_context& context, const Spec& spec,
                      const bare_instance& tasks, InstanceRecord& record) {
  auto matched = record;
  assign_definition(context, spec, tasks, matched);
  if (record.has_reservation() != is_resident(spec.app())
      || !is_launch_of(context.table.scope, spec, tasks, matched))
    return false;
  record = std::move(matched);
  return true;
}

std::optional<RecoveryData> infer_records(const service_context& context,
                                          const bare_instance& tasks) {
  auto env = variables_of(tasks.front().task());
  auto id = name_of(tasks.front()).service;
  auto version = parse_time(env["MARATHON_APP_VERSION"]);
  if (!version || env["MARATHON_APP_ID"] != id || resolve_id(id) != id
      || env.contains(managed_id_variable))
    return std::nullopt;
  RecoveryData data;
  data.set_claimed_at(*version);
  auto& spec = *data.mutable_spec() = infer_spec(tasks, env);
  // Another instance may bring the true definition of its version.
  spec.set_version(*version - 1);
  spec.set_config(spec.version());
  auto& record = *data.mutable_instance() = infer_instance(tasks, env);
  record.set_staged_at(*version);
  infer_reservation(tasks, data);
  if (const auto* service = context.table.find(id)) {
    if (const auto* known = service->find_version(*version))
      spec = *known;
    else if (const auto* target = service->target();
             target != nullptr
             && match_definition(context, *target, tasks, record))
      spec = *target;
    else if (const auto* shared = service->find_version(spec.version()))
      spec = *shared;
  }
  assign_definition(context, spec, tasks, record);
  if (record.has_reservation())
    *data.mutable_reservation()->mutable_ports() = record.ports();
  return data;
}

} // namespace agora::service
