// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/codec/pod_codec.hpp"

#include "actors/frameworks/definition/cluster_keys.hpp"
#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/definition/declared_keys.hpp"
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/network_codec.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/definition/short/short_keys.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "actors/frameworks/definition/volume_sorter.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/frameworks/service/codec/app_validator.hpp"
#include "actors/frameworks/service/codec/volume_codec.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/validation/container_options.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <span>

namespace agora::service {

namespace {

constexpr int containers_limit = 64;
constexpr size_t launch_bytes_limit = size_t{1} << 20;

void set_resource_defaults(json_value& container) {
  auto amounts = container.take("resources");
  if (amounts.is_null())
    amounts = json_object{};
  if (amounts["cpus"].is_null())
    amounts.set("cpus", App::default_instance().cpus());
  if (amounts["mem"].is_null())
    amounts.set("mem", App::default_instance().mem());
  container.set("resources", std::move(amounts));
}

/// @returns whether the pod uses nothing that is unsupported.
bool normalize_pod(json_value& pod, const std::string& path, findings& found) {
  auto errors = found.errors.size();
  pod.take("version");
  const auto given = pod;
  pod.take("network");
  if (auto bad = expand_short_key("network", given, pod))
    if (found.require(!asks_for_cluster_network(given), path + "/network",
                      text_of(bad)))
      found.warn(path + "/network", "is ignored: it " + text_of(bad),
                 codes::ignored_key);
  normalize_networks(pod, path, found);
  if (is_blank(pod["legacySharedCgroups"]))
    pod.take("legacySharedCgroups");
  infer_role(pod, pod["scheduling"]["placement"]["acceptedResourceRoles"], path,
             found);

  auto volumes = sort_volumes(pod.take("volumes"), path + "/volumes", found);
  for (auto& volume : volumes.others)
    found.require(volume.take("external").is_null(), path + "/volumes",
                  "a pod has no external volumes; use an app");
  auto scheduling = pod.take("scheduling");
  if (!volumes.persistent.empty())
    set_resident_defaults(pod, scheduling, "upgrade");
  volumes.persistent.insert(volumes.persistent.end(), volumes.others.begin(),
                            volumes.others.end());
  pod.set("volumes", std::move(volumes.persistent));
  normalize_unreachable_strategy(scheduling);
  pod.set("scheduling", std::move(scheduling));
  auto containers = pod.take("containers");
  for (size_t i = 0; i < containers.items().size(); ++i) {
    auto& container = (*containers.mutable_items())[i];
    if (container.is_null())
      continue;
    for (const auto* key : {"image", "linuxInfo", "tty"})
      if (is_blank(container[key]))
        container.take(key);
    if (auto image = container["image"];
        is_blank(image.take("pullConfig")) && !image.is_null())
      container.set("image", std::move(image));
    normalize_limits(container);
    set_resource_defaults(container);
  }
  pod.set("containers", std::move(containers));
  return found.errors.size() == errors;
}

void complete_pod(Pod& pod) {
  auto& scheduling = *pod.mutable_scheduling();
  scheduling.mutable_placement();
  for (auto* part : std::initializer_list<google::protobuf::Message*>{
         pod.mutable_scaling(), pod.mutable_executor_resources(), &scheduling,
         scheduling.mutable_backoff(), scheduling.mutable_upgrade(),
         scheduling.mutable_unreachable_strategy()})
    set_defaults(*part);
  if (pod.networks().empty())
    pod.add_networks()->set_mode("host");
  pod.mutable_scaling()->set_kind(ascii_lower(pod.scaling().kind()));
  if (pod.networks(0).mode() != named_mode)
    for (auto& container : *pod.mutable_containers())
      for (auto& endpoint : *container.mutable_endpoints())
        endpoint.set_host_port(endpoint.host_port());
}

void add_container(const Container& container, App& app) {
  const auto& resources = container.resources();
  app.set_cpus(app.cpus() + resources.cpus());
  app.set_mem(app.mem() + resources.mem());
  app.set_disk(app.disk() + resources.disk());
  app.set_gpus(app.gpus() + resources.gpus());
  for (const auto& endpoint : container.endpoints()) {
    auto& port = *app.add_port_definitions();
    port.set_name(endpoint.name());
    port.set_port(endpoint.host_port());
    if (has_own_network(app))
      port.set_container_port(endpoint.container_port());
    // It only says that one is taken; `port` has the number.
    if (has_named_network(app) && endpoint.has_host_port())
      port.set_host_port(0);
    *port.mutable_network_names() = endpoint.network_names();
    *port.mutable_labels() = endpoint.labels();
    // The pod keeps its spelling, or applying it again would restart it.
    if (std::ranges::count(endpoint.protocol(), "udp", ascii_lower) > 0)
      port.set_protocol(endpoint.protocol_size() > 1 ? "udp,tcp" : "udp");
  }
}

App scheduling_view(const Pod& pod) {
  const auto& scheduling = pod.scheduling();
  App app;
  app.set_id(pod.id());
  app.set_instances(pod.scaling().instances());
  app.set_cpus(pod.executor_resources().cpus());
  app.set_mem(pod.executor_resources().mem());
  app.set_disk(pod.executor_resources().disk());
  app.set_require_ports(true);
  *app.mutable_networks() = pod.networks();
  if (pod.has_network())
    app.set_network(pod.network());
  if (pod.has_allow())
    *app.mutable_allow() = pod.allow();
  if (pod.has_bandwidth())
    app.set_bandwidth(pod.bandwidth());
  for (const auto& container : pod.containers())
    add_container(container, app);
  app.set_backoff_seconds(scheduling.backoff().backoff());
  app.set_backoff_factor(scheduling.backoff().backoff_factor());
  app.set_max_launch_delay_seconds(scheduling.backoff().max_launch_delay());
  app.set_kill_selection(scheduling.kill_selection());
  if (scheduling.has_min_ready_seconds())
    app.set_min_ready_seconds(scheduling.min_ready_seconds());
  if (scheduling.preemptible())
    app.set_preemptible(true);
  if (scheduling.priority() != 0)
    app.set_priority(scheduling.priority());
  app.set_role(pod.role());
  for (const auto& volume : pod.volumes()) {
    if (!volume.has_persistent())
      continue;
    auto& added = *app.mutable_container()->add_volumes();
    added.set_container_path(volume.name());
    *added.mutable_persistent() = volume.persistent();
  }
  *app.mutable_labels() = pod.labels();

  *app.mutable_upgrade_strategy() = scheduling.upgrade();
  *app.mutable_unreachable_strategy() = scheduling.unreachable_strategy();
  *app.mutable_constraints() = scheduling.placement().constraints();
  *app.mutable_accepted_resource_roles()
    = scheduling.placement().accepted_resource_roles();
  return app;
}

/// Roughly. Every container gets the pod's environment, and variables for its
/// labels and endpoints.
size_t launch_bytes(const Spec& spec) {
  constexpr size_t variable_overhead = 40;
  const auto& pod = spec.pod();
  size_t shared = 0;
  auto add = [&](const std::string& name, const std::string& value) {
    shared += 2 * (name.size() + variable_overhead) + value.size();
  };
  for (const auto* map : {&pod.labels(), &pod.environment()})
    for (const auto& entry : *map)
      add(entry.first, entry.second);
  for (const auto& port : spec.app().port_definitions())
    add(port.name(), {});
  return pod.ByteSizeLong() + shared * pod.containers_size();
}

/// An unknown endpoint gets an index that validation refuses.
uint32_t endpoint_index(const App& app, const Check::Target& target) {
  return static_cast<uint32_t>(find_port(app, target.endpoint()));
}

HealthCheck pod_health_check(const App& app, const Check& from) {
  HealthCheck check;
  if (from.has_grace_period_seconds())
    check.set_grace_period_seconds(from.grace_period_seconds());
  if (from.has_max_consecutive_failures())
    check.set_max_consecutive_failures(from.max_consecutive_failures());
  check.set_interval_seconds(from.interval_seconds());
  check.set_timeout_seconds(from.timeout_seconds());
  check.set_delay_seconds(from.delay_seconds());
  if (from.has_http()) {
    check.set_protocol(from.http().scheme() == ReadinessCheck::HTTPS
                         ? HealthCheck::MESOS_HTTPS
                         : HealthCheck::MESOS_HTTP);
    check.set_path(from.http().path());
    check.set_port_index(endpoint_index(app, from.http()));
  } else if (from.has_tcp()) {
    check.set_protocol(HealthCheck::MESOS_TCP);
    check.set_port_index(endpoint_index(app, from.tcp()));
  } else {
    check.set_protocol(HealthCheck::COMMAND);
    check.mutable_command()->set_value(from.exec().command().shell());
    *check.mutable_command()->mutable_argv() = from.exec().command().argv();
  }
  return check;
}

void validate_container(const Spec& spec, const Container& container,
                        const std::string& path, findings& found) {
  const auto& name = container.name();
  found.require(!name.empty() && resolve_id(name) == "/" + name
                  && !name.starts_with("instance-")
                  && name.find_first_of("./") == std::string::npos
                  && spec.app().id().size() + name.size()
                       <= service_id_bytes + 6,
                path + "/name",
                "must be a short lower-case host name that does not begin with "
                "'instance-'");

  const auto& ipc = container.linux_info().ipc_info();
  found.require(
    !ipc.has_shm_size()
      || (ipc.has_mode() && ipc.mode() == LinuxInfo::IpcInfo::PRIVATE),
    path + "/linuxInfo/ipcInfo/shmSize", "needs the mode PRIVATE");
  const auto& check = container.health_check();
  found.require(
    int{check.has_http()} + int{check.has_tcp()} + int{check.has_exec()} <= 1,
    path + "/healthCheck", "must have one of http, tcp and exec");
  for (const auto* target :
       {&check.http(), &check.tcp(), &container.check().http(),
        &container.check().tcp()})
    found.require(!target->has_port() && !target->has_port_index(), path,
                  "a pod's checks name an endpoint, not a port");
  for (const auto& endpoint : container.endpoints()) {
    for (const auto& protocol : endpoint.protocol())
      if (auto lower = ascii_lower(protocol); lower != "tcp" && lower != "udp")
        found.warn(path + "/endpoints",
                   "protocol " + protocol + " is taken as tcp");
    found.require(!endpoint.name().empty(), path + "/endpoints",
                  "needs a name");
    if (endpoint.container_port() != 0 && !has_own_network(spec.app()))
      found.warn(path + "/endpoints",
                 "containerPort has no effect on the host network");
  }
  const auto& command = container.exec().command();
  found.forbid(container.has_image()
                 && ascii_lower(container.image().kind()) != "docker",
               path + "/image/kind", "images other than DOCKER");
  if (const auto& key = container.image().pull_config().secret();
      container.image().has_pull_config()
      && !found.require(
        spec.pod().secrets().contains(key), path + "/image/pullConfig",
        "needs an entry " + quoted_excerpt(key) + " with a source in secrets"))
    return;
  if (found.require(command.shell().empty() != command.argv().empty()
                      || (container.has_image() && command.shell().empty()),
                    path + "/exec/command", "must have either shell or argv"))
    validate_process(container_app(spec, container), path, found);
}

void add_image_and_mounts(const Pod& pod, const Container& container,
                          App& app) {
  if (container.has_image()) {
    auto& docker = *app.mutable_container()->mutable_docker();
    docker.set_image(container.image().id());
    docker.set_force_pull_image(container.image().force_pull());
    if (container.image().has_pull_config())
      *docker.mutable_pull_config() = container.image().pull_config();
    if (container.exec().override_entrypoint())
      docker.add_parameters()->set_key("entrypoint");
  }
  for (const auto& mount : container.volume_mounts()) {
    auto volume
      = std::ranges::find(pod.volumes(), mount.name(), &Pod::Volume::name);
    if (volume == pod.volumes().end()
        || (!volume->has_host() && !volume->has_secret()
            && !(volume->has_persistent()
                 && link_of(mount) != mount.mount_path())))
      continue;
    auto& added = *app.mutable_container()->add_host_volumes();
    added.set_container_path(mount.mount_path());
    added.set_host_path(volume->has_host() ? volume->host() : link_of(mount));
    added.set_mode(mount.read_only() ? "RO" : "RW");
    if (volume->has_secret())
      added.set_secret(volume->secret());
  }
  if (container.has_linux_info())
    *app.mutable_container()->mutable_linux_info() = container.linux_info();
  *app.mutable_resource_limits() = container.resource_limits();
  app.set_tty(container.tty());
}

/// Validates a scheduling_view, and names the keys as a pod has them.
void validate_pod_scheduling(const App& view, const std::string& path,
                             findings& found) {
  static constexpr std::array<std::pair<const char*, const char*>, 8> keys{{
    {"/instances", "/scaling/instances"},
    {"/constraints", "/scheduling/placement/constraints"},
    {"/acceptedResourceRoles", "/scheduling/placement/acceptedResourceRoles"},
    {"/upgradeStrategy", "/scheduling/upgrade"},
    {"/unreachableStrategy", "/scheduling/unreachableStrategy"},
    {"/minReadySeconds", "/scheduling/minReadySeconds"},
    {"/preemptible", "/scheduling/preemptible"},
    {"/priority", "/scheduling/priority"},
  }};
  auto first = found.errors.size();
  validate_scheduling(view, path, found);
  for (auto& error : std::span{found.errors}.subspan(first))
    for (const auto& [of_app, of_pod] : keys)
      if (auto key = path + of_app; error.path.starts_with(key))
        error.path.replace(0, key.size(), path + of_pod);
}

} // namespace

App container_app(const Spec& spec, const Container& container) {
  const auto& pod = spec.pod();
  App app;
  if (!container.exec().command().shell().empty())
    app.set_cmd(container.exec().command().shell());
  *app.mutable_args() = container.exec().command().argv();
  app.set_user(container.user().empty() ? pod.user() : container.user());
  app.set_cpus(container.resources().cpus());
  app.set_mem(container.resources().mem());
  app.set_disk(container.resources().disk());
  app.set_gpus(container.resources().gpus());
  app.set_preemptible(spec.app().preemptible());
  app.set_priority(spec.app().priority());
  *app.mutable_env() = container.environment();
  app.mutable_env()->insert(pod.environment().begin(), pod.environment().end());
  *app.mutable_secrets() = pod.secrets();
  *app.mutable_secret_env() = container.secret_env();
  for (const auto& variable : pod.secret_env())
    if (!container.environment().contains(variable.first))
      app.mutable_secret_env()->insert(variable);
  *app.mutable_labels() = container.labels();
  *app.mutable_fetch() = container.artifacts();
  add_image_and_mounts(pod, container, app);
  if (pod.legacy_shared_cgroups() && !app.resource_limits().has_mem())
    app.mutable_resource_limits()->set_mem(spec.app().mem());
  *app.mutable_port_definitions() = spec.app().port_definitions();
  if (container.lifecycle().has_kill_grace_period_seconds())
    app.set_task_kill_grace_period_seconds(
      container.lifecycle().kill_grace_period_seconds());
  if (container.has_health_check())
    *app.add_health_checks() = pod_health_check(app, container.health_check());
  if (container.has_check()) {
    auto& check = *app.mutable_check() = container.check();
    if (check.has_http() || check.has_tcp()) {
      auto& target
        = *(check.has_http() ? check.mutable_http() : check.mutable_tcp());
      target.set_port_index(endpoint_index(app, target));
    }
  }
  return app;
}

Spec read_pod(json_value definition, const std::string& group,
              const std::string& path, findings& found) {
  Spec spec;
  for (const auto* field : keys_with<key::pod_refuses>())
    found.require(is_blank(definition.take(field->json_name())),
                  path + "/" + field->json_name(),
                  "is not supported for a pod");
  auto is_supported = normalize_pod(definition, path, found);
  auto& pod = *spec.mutable_pod();
  read_definition(definition, pod, path, found);
  complete_pod(pod);
  if (pod.scheduling().backoff().backoff_factor() < 1) {
    pod.mutable_scheduling()->mutable_backoff()->set_backoff_factor(1);
    found.warn(path + "/scheduling/backoff/backoffFactor", "raised to 1");
  }
  pod.set_id(read_service_id(pod.id(), group, path + "/id", found));
  if (pod.has_allow())
    resolve_allow(*pod.mutable_allow(), pod.id(), path, found);
  *spec.mutable_app() = scheduling_view(pod);
  validate_pod_scheduling(spec.app(), path, found);
  validate_residency(spec.app(), path, path + "/volumes", found);
  const auto& profile = pod.linux_info().seccomp().profile_name();
  found.require(profile.empty() || is_seccomp_profile_name(profile),
                path + "/linuxInfo/seccomp/profileName",
                "must be a plain file name");
  const auto& ipc = pod.linux_info().ipc_info();
  found.require(!ipc.has_shm_size()
                  || ipc.mode() == LinuxInfo::IpcInfo::PRIVATE,
                path + "/linuxInfo/ipcInfo/shmSize", "needs the mode PRIVATE");
  const auto& scaling = pod.scaling();
  found.require(scaling.kind() == "fixed", path + "/scaling/kind",
                "must be fixed");
  found.require(!scaling.has_max_instances()
                  || scaling.instances() <= scaling.max_instances(),
                path + "/scaling/instances",
                "must not be greater than maxInstances");
  if (!found.require(
        !pod.containers().empty() && pod.containers_size() <= containers_limit,
        path + "/containers",
        "must have 1 to " + std::to_string(containers_limit) + " items")
      || !is_supported)
    return spec;
  if (!found.require(launch_bytes(spec) <= launch_bytes_limit, path,
                     "its labels, environment and endpoints are too large for "
                     "so many containers"))
    return spec;
  std::set<std::string> names;
  for (int i = 0; i < pod.containers_size(); ++i) {
    auto place = item_path(path + "/containers", i);
    found.require(names.insert(pod.containers(i).name()).second,
                  place + "/name", "must be unique");
    validate_container(spec, pod.containers(i), place, found);
    validate_mounts(pod, pod.containers(i), place, found);
  }
  return spec;
}

json_value write_pod(const Spec& spec) {
  auto json = write_definition(spec.pod());
  auto scheduling = json.take("scheduling");
  scheduling.set("unreachableStrategy",
                 write_unreachable_strategy(spec.app().unreachable_strategy()));
  json.set("scheduling", std::move(scheduling));
  json.set("containers",
           to_json_array(json["containers"].items(), [](json_value container) {
             write_limits(container);
             return container;
           }));
  json.set("version", format_time(spec.version()));
  return json;
}

} // namespace agora::service
