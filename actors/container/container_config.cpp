// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/container/container_config.hpp"

#include "actors/container/container_host.hpp"
#include "actors/container/trial_config.hpp"
#include "runtime/base/mapped_ids.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/assigned_ports.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/contract/own_schedulers.hpp"
#include "runtime/contract/task_output.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "runtime/validation/framework_roles.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <sstream>

namespace agora {

namespace {

constexpr double bytes_per_mebibyte = 1024.0 * 1024.0;

/// As in Mesos, a smaller request is not the limit: definitions that were
/// written for it count on that.
constexpr double smallest_implied_limit = 32;

/// Beyond this, infinity included, a limit is none.
constexpr double largest_limit = 1e11;

double requested(const wire_resources& list, std::string_view name) {
  double sum = 0;
  for (const auto& resource : list)
    if (resource.name() == name && !resource.has_disk())
      sum += resource.scalar().value();
  return sum;
}

container_resources
resources_of(const v1::ExecutorInfo& executor,
             const std::vector<const v1::TaskInfo*>& tasks) {
  auto cpus = requested(executor.resources(), "cpus");
  auto mem = requested(executor.resources(), "mem");
  auto disk = requested(executor.resources(), "disk");
  std::map<std::string, double> excess;
  for (const auto* task : tasks) {
    cpus += requested(task->resources(), "cpus");
    mem += requested(task->resources(), "mem");
    disk += requested(task->resources(), "disk");
    for (const auto& [name, limit] : task->limits())
      excess[name]
        += std::max(0.0, limit.value() - requested(task->resources(), name));
  }
  auto limit = [&](const char* name, double request, double implied) {
    auto found = excess.find(name);
    auto value = found != excess.end() ? request + found->second : implied;
    return value < largest_limit ? value : 0;
  };
  auto bytes = [](double size) {
    return static_cast<uint64_t>(std::clamp(size, 0.0, largest_limit)
                                 * bytes_per_mebibyte);
  };
  return {cpus, limit("cpus", cpus, 0), bytes(mem),
          bytes(limit("mem", mem,
                      mem > 0 ? std::max(mem, smallest_implied_limit) : 0)),
          bytes(disk)};
}

ranges host_ports_of(const v1::ExecutorInfo& executor,
                     const std::vector<const v1::TaskInfo*>& tasks) {
  auto ports_in = [](const wire_resources& list) {
    if (std::ranges::count(list, std::string_view{"ports"}, &v1::Resource::name)
        == 0)
      return ranges{};
    auto amount = resources_from_wire(list);
    return amount ? amount->ports() : ranges{};
  };
  auto all = ports_in(executor.resources());
  for (const auto* task : tasks)
    all = all.united(ports_in(task->resources()));
  return all;
}

/// A task must not close any ports but its own.
void add_assigned_ports(const v1::TaskInfo& task, container_config& config) {
  // Its API asks for a token, as a node's does, and the admin tool connects
  // there.
  if (runs_own_scheduler(task.command()))
    return;
  for (const auto& label : task.labels().labels())
    if (label.key() == assigned_ports_label)
      for (const auto& word : split_words(label.value(), ","))
        if (auto port = std::strtoull(word.c_str(), nullptr, 10);
            port <= UINT16_MAX && config.ports.contains(port))
          config.assigned_ports.insert(static_cast<uint32_t>(port));
}

void apply_confinement(const v1::Confinement& wanted,
                       container_config& config) {
  config.confinement = wanted;
  config.wants_isolation
    |= wanted.has_tenant() || wanted.caps_memory() || wanted.has_disk_role();
  // Without security no policy assigns ids, but a build still gets none of the
  // host's root.
  if (config.options.image == builder_image && !wanted.has_role()) {
    config.confinement.set_user_namespace(true);
    config.confinement.set_root_id(first_mapped_id);
  }
  if (wanted.caps_memory())
    config.resources.memory_limit = config.resources.memory;
}

/// A borrower always has limits, or it could take more than was lent.
void apply_loan(const v1::TaskInfo& task, container_config& config) {
  if (!task.preemptible().on_lent_room())
    return;
  config.is_borrower = config.wants_isolation = true;
  config.priority = task.preemptible().priority();
}

void add_volume_data(const v1::TaskInfo& task, container_config& config) {
  for (const auto& one : task.volume_data())
    config.volume_data.emplace_back(one.key(), one.value());
}

/// The launch was validated, so its container can be read.
container_options options_of(const v1::ContainerInfo& info) {
  auto options = read_container(info);
  return options ? std::move(*options) : container_options{};
}

/// Whether it is "APP.instance-UUID.NAME".
bool is_id_of_instance(const std::string& task) {
  constexpr std::string_view mark = ".instance-";
  constexpr size_t uuid_bytes = 36;
  auto at = task.rfind(mark);
  return at != std::string::npos
         && task.find('.', at + 1) == at + mark.size() + uuid_bytes;
}

/// Settles the name under which the data in its image's VOLUMEs is retained.
void name_image_data(const v1::FrameworkInfo& framework,
                     const v1::TaskInfo& task, container_config& config) {
  auto& wanted = config.options.image_volumes;
  // The instances that a scheduler of 0.24 has launched have data too.
  if (has_image(task.container()) && !task.container().has_image_volumes()
      && !is_mesos_compatible(framework) && is_id_of_instance(config.task))
    wanted.set_name(config.task);
  if (wanted.name().empty())
    return;
  // With a persistent volume, its successor is whichever task has that next.
  std::set<std::string> volumes;
  for (const auto& tag : volumes_in(task.resources()))
    if (!tag.is_shared())
      volumes.insert(tag.volume()->id);
  if (!volumes.empty())
    wanted.set_name(*volumes.begin()
                    + (config.in_task_group ? "." + task.name() : ""));
}

bool isolates_all(const v1::FrameworkInfo& framework) {
  return is_mesos_compatible(framework)
         || is_capable(framework, v1::FrameworkInfo::Capability::ISOLATED);
}

/// `Info` is the task or the executor that has the command.
template <class Info>
container_start configure(const v1::FrameworkInfo& framework, const Info& info,
                          container_config&& config, const std::string& agent,
                          const container_id& container,
                          const std::filesystem::path& sandbox) {
  container_start start;
  start.container = container;
  start.sandbox = sandbox;
  start.command = info.command();
  start.user = config.user
    = info.command().has_user() ? info.command().user() : framework.user();
  config.has_init = !info.command().init().empty();
  config.docker_defaults
    = info.container().docker_defaults() && has_image(info.container());
  // Its image chooses the user, so `exec` takes the right to be root.
  if (config.docker_defaults && info.command().user().empty())
    config.user = "root";
  config.scope = scope_of(framework);
  start.limits = config.options.rlimits;
  start.volumes = volumes_in(info.resources());
  for (const auto& tag : start.volumes)
    config.needs_namespaces |= tag.volume()->read_only;
  constexpr size_t usual_variables = 8;
  auto& variables = start.environment;
  variables.reserve(usual_variables);
  variables.emplace_back("AGORA_FRAMEWORK_ID", config.framework);
  variables.emplace_back("MESOS_DIRECTORY", sandbox.native());
  variables.emplace_back("MESOS_FRAMEWORK_ID", config.framework);
  variables.emplace_back("MESOS_SANDBOX", sandbox.native());
  variables.emplace_back("MESOS_SLAVE_ID", agent);
  config.needs_namespaces |= needs_isolation(info.container());
  config.wants_isolation |= config.needs_namespaces || isolates_all(framework);
  if (config.group.empty() && config.options.network != network_mode::host)
    config.group = container.text();
  start.config = std::make_shared<container_config>(std::move(config));
  return start;
}

void join_task_group(const v1::ExecutorInfo& executor,
                     container_config& config) {
  auto shared = options_of(executor.container());
  auto& own = config.options;
  config.in_task_group = true;
  config.group = config.framework + "/" + executor.executor_id().value();
  config.needs_namespaces = needs_isolation(executor.container());
  own.network = shared.network;
  own.networks = std::move(shared.networks);
  own.ports = std::move(shared.ports);
  if (own.hostname.empty())
    own.hostname = std::move(shared.hostname);
  if (own.shares_ipc.value_or(true))
    own.shm_bytes = shared.shm_bytes;
  own.unconfined |= shared.unconfined;
  if (own.seccomp_profile.empty())
    own.seccomp_profile = shared.seccomp_profile;
  config.group_has_host_ipc = shared.shares_ipc.value_or(false);
}

void add_volume_work(const v1::VolumeWork& work, const std::string& agent,
                     const container_id& container, container_config& config) {
  config.volume_work = std::make_shared<v1::VolumeWork>(work);
  config.wants_isolation = true;
  config.options = {};
  // Restic removes a lock of its own hostname if it sees no such process. So
  // only the backups of one instance share a name, and they run one at a time.
  auto owner = work.type() == v1::VolumeWork::BACKUP
                 ? config.confinement.role() + " " + work.tenant() + work.app()
                     + " " + work.instance()
                 : container.text();
  config.options.hostname
    = "agora-" + std::to_string(std::hash<std::string>{}(agent + owner));
}

} // namespace

std::set<transport_port> exclusive_ports_of(const v1::TaskInfo& task) {
  std::set<transport_port> ports;
  if (!task.exclusive_ports())
    return ports;
  auto amount = resources_from_wire(task.resources());
  auto own = amount ? amount->ports() : ranges{};
  for (const auto& port : task.discovery().ports().ports()) {
    if (port.number() > UINT16_MAX || !own.contains(port.number()))
      continue;
    auto number = static_cast<uint16_t>(port.number());
    if (port.protocol() != "udp")
      ports.insert({number, false});
    if (port.protocol().find("udp") != std::string::npos)
      ports.insert({number, true});
  }
  return ports;
}

container_start
configure_task(const v1::FrameworkInfo& framework,
               const v1::ExecutorInfo& executor, const v1::TaskInfo& task,
               const std::string& agent, const container_id& container,
               const std::filesystem::path& sandbox, const gpu_set& gpus) {
  if (task.volume_work().type() == v1::VolumeWork::VERIFY
      && task.has_container())
    return configure_trial(framework, executor, task, agent, container,
                           sandbox);
  const auto& id = task.task_id().value();
  const auto& group = executor.executor_id().value();
  container_config config;
  config.framework = executor.framework_id().value();
  config.task = id;
  config.gpus = gpus;
  if (!task.resources().empty())
    config.role = task.resources(0).allocation_info().role();
  if (task.has_container())
    config.options = options_of(task.container());
  config.resources
    = resources_of(v1::ExecutorInfo::default_instance(), {&task});
  config.streams = task.streams();
  config.exclusive_ports = exclusive_ports_of(task);
  config.reports_waits
    = is_capable(framework, v1::FrameworkInfo::Capability::LAUNCH_PROGRESS);
  config.wants_isolation = !task.limits().empty();
  config.ports = host_ports_of(executor, {&task});
  add_assigned_ports(task, config);
  apply_confinement(task.confinement(), config);
  apply_loan(task, config);
  add_volume_data(task, config);
  if (!group.empty())
    join_task_group(executor, config);
  name_image_data(framework, task, config);
  if (task.has_volume_work())
    add_volume_work(task.volume_work(), agent, container, config);
  auto start
    = configure(framework, task, std::move(config), agent, container, sandbox);
  start.environment.emplace_back("AGORA_TASK_ID", id);
  start.environment.emplace_back("MESOS_EXECUTOR_ID",
                                 group.empty() ? id : group);
  start.environment.emplace_back("MESOS_TASK_ID", id);
  if (has_output_file(task)) {
    auto seen = start.config->options.image.empty() ? sandbox : image_sandbox;
    start.environment.emplace_back(task_output_variable,
                                   seen / task_output_file);
  }
  return start;
}

container_start configure_executor(
  const v1::FrameworkInfo& framework, const v1::ExecutorInfo& executor,
  const std::vector<const v1::TaskInfo*>& tasks, const std::string& agent,
  const container_id& container, const std::filesystem::path& sandbox,
  const v1::Confinement& confinement) {
  container_config config;
  config.framework = executor.framework_id().value();
  config.executor = executor.executor_id().value();
  config.options = options_of(executor.container());
  config.resources = resources_of(executor, tasks);
  config.wants_isolation = std::ranges::any_of(tasks, [](const auto* task) {
    return !task->limits().empty();
  });
  config.ports = host_ports_of(executor, tasks);
  apply_confinement(confinement, config);
  for (const auto* task : tasks) {
    apply_loan(*task, config);
    add_volume_data(*task, config);
    add_assigned_ports(*task, config);
  }
  auto start = configure(framework, executor, std::move(config), agent,
                         container, sandbox);
  start.environment.emplace_back("MESOS_EXECUTOR_ID",
                                 executor.executor_id().value());
  return start;
}

std::string mebibytes(uint64_t bytes) {
  std::ostringstream text;
  text.precision(10);
  text << std::round(static_cast<double>(bytes) / bytes_per_mebibyte * 100)
            / 100
       << " MiB";
  return text.str();
}

} // namespace agora
