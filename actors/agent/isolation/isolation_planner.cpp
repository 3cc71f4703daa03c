// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/isolation_planner.hpp"

#include "actors/agent/isolation/backup_files.hpp"
#include "actors/agent/isolation/builder_files.hpp"
#include "actors/agent/isolation/confinement.hpp"
#include "actors/agent/isolation/device_planner.hpp"
#include "actors/agent/isolation/external_mounts.hpp"
#include "actors/agent/isolation/image_conventions.hpp"
#include "actors/agent/isolation/kept_files.hpp"
#include "actors/agent/isolation/name_files.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "actors/container/container_secrets.hpp"
#include "runtime/isolation/group_namespaces.hpp"
#include "runtime/validation/framework_volume.hpp"
#include "runtime/validation/network_options.hpp"

#include <algorithm>
#include <csignal>
#include <sched.h>

namespace agora {

namespace {

namespace fs = std::filesystem;
using mount_kind = mount_spec::kind;

bool shares_group_ipc(const container_config& config) {
  return config.in_task_group && !config.group_has_host_ipc
         && config.options.shares_ipc.value_or(true);
}

mount_spec bind_mount(const fs::path& source, const fs::path& target,
                      bool read_only = false) {
  return {mount_kind::bind, target, {}, source, {}, read_only};
}

mount_spec new_mount(const char* type, const fs::path& target,
                     std::string options = {}, bool read_only = false) {
  return {mount_kind::file_system, target,   type, {},
          std::move(options),      read_only};
}

/// The host's /etc, with the files of `own` above it. A mount on a single file
/// would vanish when the host replaces that file, as a DHCP client does.
mount_spec etc_overlay(const fs::path& own) {
  std::string layers = "lowerdir=";
  for (auto one : own.string())
    layers.append(one == ':' || one == ',' || one == '\\' ? "\\" : "") += one;
  return new_mount("overlay", "/etc", layers + ":/etc", true);
}

mount_spec own_terminals() {
  return new_mount("devpts", "/dev/pts", "newinstance,ptmxmode=0666,mode=0620");
}

/// For the files whose owners are the same with and without a user namespace.
mount_kind owner_keeping_bind(const container_config& config) {
  return root_id_of(config) != 0 ? mount_kind::mapped_bind : mount_kind::bind;
}

void add_masks(mount_kind how, std::initializer_list<const char*> paths,
               isolation_spec& spec) {
  for (const auto* path : paths)
    spec.mounts.emplace_back(mount_spec{how, path}).creates_target = false;
}

/// It comes last, so that no other target can lead through its links.
void add_proc(const container_options& options, isolation_spec& spec) {
  spec.mounts.push_back(new_mount("proc", "/proc", "noexec,"));
  if (options.privileged)
    return;
  add_masks(mount_kind::make_read_only,
            {"/sys", "/proc/sys", "/proc/sysrq-trigger"}, spec);
  if (options.image.empty())
    return;
  add_masks(mount_kind::make_read_only, {"/proc/bus", "/proc/fs", "/proc/irq"},
            spec);
  add_masks(mount_kind::hide,
            {"/proc/acpi", "/proc/asound", "/proc/kcore", "/proc/keys",
             "/proc/latency_stats", "/proc/scsi", "/proc/timer_list",
             "/sys/devices/virtual/powercap", "/sys/firmware"},
            spec);
}

/// Runtimes such as the JVM size themselves by these files.
void add_own_cgroups(const cgroups& all, isolation_spec& spec) {
  const std::string cgroup_mount = "/sys/fs/cgroup";
  spec.mounts.push_back(new_mount("tmpfs", cgroup_mount, "mode=755"));
  for (const auto& group : spec.cgroups)
    for (const auto& name : all.names_of(group.path))
      spec.mounts.push_back(bind_mount(group.path, cgroup_mount + name, true));
}

/// The terminals, message queues and keys of other tasks with the same user.
void hide_users_objects(const host_view& view, const container_config& config,
                        isolation_spec& spec) {
  spec.mounts.emplace_back(own_terminals()).creates_target = false;
  if (view.has_message_queues && !shares_host_ipc(config))
    spec.mounts.emplace_back(new_mount("mqueue", "/dev/mqueue")).creates_target
      = false;
  add_masks(mount_kind::hide, {"/proc/keys"}, spec);
}

void add_docker_rules(const container_config& config, const host_facts& facts,
                      isolation_spec& spec) {
  const auto& options = config.options;
  spec.docker.is_on = true;
  spec.docker.is_process_one = !options.wants_init && !options.shares_pids;
  spec.docker.keeps_files = !kept_name_of(config).empty();
  if (spec.stop_signal == 0)
    spec.stop_signal = SIGTERM;
  if (!options.privileged)
    spec.mounts.push_back(new_mount("mqueue", "/dev/mqueue", "noexec,"));
  // Unless these are mounted, the JVM ignores its memory limit. They have the
  // neighbours' figures too, so they are hidden again.
  for (const auto& [controller, path] : facts.inherited_cgroups) {
    auto target = "/sys/fs/cgroup/" + controller;
    spec.mounts.push_back(bind_mount(path, target, true));
    add_masks(mount_kind::hide, {target.c_str()}, spec);
  }
}

} // namespace

bool has_name_files(const container_options& options) {
  return !options.image.empty() || options.network != network_mode::host;
}

fs::path secret_file(const fs::path& work_dir, const container_start& what,
                     const volume_option& volume) {
  return container_directory(work_dir, what.container.text()) / "secrets"
         / std::to_string(&volume - what.config->options.volumes.data());
}

std::string hostname_of(const container_config& config) {
  if (!config.options.hostname.empty()
      || config.options.network == network_mode::host)
    return config.options.hostname;
  constexpr size_t name_bytes = 12;
  auto kept = kept_name_of(config);
  return "agora-"
         + std::to_string(
             std::hash<std::string>{}(kept.empty() ? config.group : kept))
             .substr(0, name_bytes);
}

bool isolation_planner::isolates(const container_config& config) const {
  return settings_.mode == "strict"
         || (settings_.mode == "auto" && config.wants_isolation);
}

bool isolation_planner::has_namespaces(const container_config& config) const {
  return isolates(config) && !facts_.support.missing().contains("namespaces");
}

bool isolation_planner::has_files(const container_config& config) const {
  if (config.volume_work)
    return true;
  return has_namespaces(config)
         && (!config.options.image.empty() || !config.group.empty()
             || !config.options.seccomp_profile.empty()
             || has_secret_files(config.options) || has_host_view(config)
             || has_external_mounts(config.options));
}

bool isolation_planner::is_insecure(const std::string& reference) const {
  auto name = reference.substr(reference.starts_with("docker://") ? 9 : 0);
  auto registry = name.substr(0, name.find('/'));
  auto host = registry.substr(0, registry.find(':'));
  auto is_loopback
    = host == "localhost" || registry.starts_with("[::1]")
      || (host.starts_with("127.")
          && host.find_first_not_of("0123456789.") == std::string::npos);
  return registry != name
         && (is_loopback
             || std::ranges::count(settings_.insecure_registries, registry)
                  > 0);
}

cgroup_limits
isolation_planner::limits_of(const container_config& config) const {
  const auto& resources = config.resources;
  auto processes = settings_.max_processes;
  if (auto wanted = config.options.processes;
      wanted != 0 && (processes == 0 || wanted < processes))
    processes = wanted;
  constexpr uint64_t most_pids = uint64_t{1} << 22;
  return {
    resources.cpus,         resources.cpus_limit,           resources.memory,
    resources.memory_limit, std::min(processes, most_pids), config.is_borrower};
}

void isolation_planner::plan_namespaces(const container_start& what,
                                        isolation_spec& spec) const {
  const auto& config = *what.config;
  const auto& options = config.options;
  auto group = group_directory(facts_.work_dir, config.group);
  spec.namespaces
    = CLONE_NEWNS | CLONE_NEWUTS | (options.shares_pids ? 0 : CLONE_NEWPID);
  spec.hostname = hostname_of(config);
  for (const auto& [name, value] : options.sysctls)
    spec.sysctls.push_back({name, value});
  if (options.network != network_mode::host)
    spec.shared_namespaces.push_back(group / "net");
  if (shares_group_ipc(config)) {
    spec.shared_namespaces.push_back(group / "ipc");
    spec.mounts.push_back(bind_mount(group / "shm", "/dev/shm"));
  } else if (shares_host_ipc(config)) {
    spec.mounts.push_back(bind_mount("/dev/shm", "/dev/shm"));
  } else {
    spec.namespaces |= CLONE_NEWIPC;
    spec.mounts.push_back(
      new_mount("tmpfs", "/dev/shm", shm_options(options.shm_bytes)));
  }
}

void isolation_planner::add_image_mounts(const container_options& options,
                                         isolation_spec& spec) const {
  auto& mounts = spec.mounts;
  if (options.privileged) {
    mounts.push_back(bind_mount("/dev", "/dev"));
  } else {
    mounts.push_back({mount_kind::devices, "/dev"});
    mounts.push_back(own_terminals());
  }
  mounts.push_back(new_mount("sysfs", "/sys", "noexec,", !options.privileged));
  add_own_cgroups(facts_.cgroups, spec);
}

void isolation_planner::add_own_files(const container_start& what,
                                      isolation_spec& spec) const {
  const auto& options = what.config->options;
  auto& mounts = spec.mounts;
  auto has_image = !options.image.empty();
  // An operator's own network of that name is among the features.
  if (needs_own_etc(options)
      && std::ranges::count(facts_.support.features(),
                            network_feature(options.networks[0].name()))
           == 0) {
    // First, or it would undo the mounts that hide parts of /etc.
    mounts.insert(
      mounts.begin(),
      etc_overlay(container_directory(facts_.work_dir, what.container.text())
                  / "etc"));
    // glibc asks nscd before it reads any of those files.
    add_masks(mount_kind::cover, {"/run/nscd"}, spec);
  } else if (has_name_files(options)) {
    for (const std::string name : {"hostname", "hosts", "resolv.conf"})
      if (has_image || name != "hostname") {
        auto& file = mounts.emplace_back(bind_mount(
          container_directory(facts_.work_dir, what.container.text()) / name,
          "/etc/" + name));
        file.what = owner_keeping_bind(*what.config);
        file.creates_target = has_image;
        file.read_only = options.docker_rules && options.read_only_root;
      }
  }
  // These hide the neighbours' files.
  if (!has_image && !has_host_view(*what.config))
    for (const auto& root :
         {sandbox_root(facts_.work_dir), volume_root(facts_.work_dir)})
      mounts.push_back(new_mount("tmpfs", root, "mode=755"));
  if (!has_image)
    for (const auto& path : settings_.disk_directories)
      add_masks(mount_kind::cover_disk, {path.c_str()}, spec);
  mounts.push_back(
    bind_mount(what.sandbox, has_image ? image_sandbox : what.sandbox));
  // The sandbox has links to these paths.
  for (const auto& tag : what.volumes) {
    auto directory = volume_directory(facts_.work_dir, tag);
    mounts
      .emplace_back(bind_mount(directory, directory, tag.volume()->read_only))
      .what
      = owner_keeping_bind(*what.config);
  }
}

mount_spec isolation_planner::volume_mount(const container_start& what,
                                           const volume_option& volume) const {
  using kind = volume_option::kind;
  auto has_image = !what.config->options.image.empty();
  auto target = ((has_image ? image_sandbox : what.sandbox) / volume.to / "")
                  .lexically_normal()
                  .parent_path();
  auto mount = volume.source == kind::tmpfs
                 ? new_mount("tmpfs", target, volume.from, volume.read_only)
                 : bind_mount(what.sandbox, target, volume.read_only);
  mount.target_is_users = !volume.to.starts_with('/');
  // Without an image, it would be created on the host.
  mount.creates_target
    = has_image || mount.target_is_users
      || (has_own_tmp(*what.config) && facts_.view.replaces(target, false));
  if (volume.source == kind::tmpfs)
    return mount;
  if (volume.source == kind::secret) {
    mount.base = secret_file(facts_.work_dir, what, volume);
    return mount;
  }
  if (auto path = external_source(facts_.work_dir, *what.config, volume);
      !path.empty()) {
    mount.base = path;
    mount.what = owner_keeping_bind(*what.config);
    mount.options = "nosuid,nodev,private";
    return mount;
  }
  if (is_framework_volume(volume)) {
    mount.base = what.sandbox.parent_path().parent_path();
    return mount;
  }
  mount.creates_source
    = (!volume.read_only && !volume.must_exist) || volume.source != kind::host;
  mount.source_is_users = volume.source != kind::host;
  mount.source = volume.from;
  mount.source_is_shared = volume.source == kind::group;
  if (volume.source == kind::host) {
    mount.base = allowed_base(volume);
    mount.source = path_within(volume.from, mount.base).value_or("");
  } else if (volume.source == kind::group) {
    mount.base = group_directory(facts_.work_dir, what.config->group) / "files";
  } else {
    for (const auto& tag : what.volumes)
      if (auto rest = path_within(volume.from, tag.volume()->container_path)) {
        mount.base = volume_directory(facts_.work_dir, tag);
        mount.source = *rest;
        mount.read_only |= tag.volume()->read_only;
        mount.what = owner_keeping_bind(*what.config);
      }
  }
  // An allowed path may be a file.
  if (mount.source == ".") {
    mount.source.clear();
    mount.creates_source = false;
  }
  return mount;
}

isolation_spec
isolation_planner::plan(const container_start& what,
                        const provisioned_container& provisioned) const {
  const auto& config = *what.config;
  const auto& options = config.options;
  isolation_spec spec;
  spec.cgroups = facts_.cgroups.plan(
    what.container.text(),
    isolates(config) ? std::optional{limits_of(config)} : std::nullopt,
    settings_.lends);
  if (isolates(config))
    plan_privileges(config, spec);
  spec.seccomp_profile = provisioned.seccomp_profile;
  facts_.cgroups.plan_devices(
    what.container.text(), access_of(settings_.gpus, config.gpus).denied, spec);
  if (has_namespaces(config) && !options.image.empty()) {
    spec.overlay = container_directory(facts_.work_dir, what.container.text());
    spec.read_only_root = options.read_only_root;
    spec.stop_signal = options.stop_signal != 0 ? options.stop_signal
                                                : provisioned.image.stop_signal;
    spec.working_directory = image_sandbox;
    for (const auto* directory :
         {&provisioned.image.working_directory, &options.working_directory})
      if (!directory->empty())
        spec.working_directory = fs::path{"/"} / *directory;
    add_image_mounts(options, spec);
    if (options.docker_rules)
      add_docker_rules(config, facts_, spec);
    spec.docker.keeps_files
      |= !options.image_volumes.name().empty()
         && !unmounted_volumes(options, provisioned.image).empty();
  }
  // Before the volumes, so that no link of an image leads a target into them.
  add_gpu_edits(settings_.gpus, what, spec);
  if (!has_namespaces(config))
    return spec;
  if (has_host_view(config))
    spec.mounts = facts_.view.mounts(
      container_directory(facts_.work_dir, what.container.text()),
      config.confinement.host_tmp(),
      {provisioned.program, provisioned.libraries});
  spec.is_tenants = is_separated(config);
  if (spec.is_tenants && options.image.empty())
    add_own_cgroups(facts_.cgroups, spec);
  plan_namespaces(what, spec);
  add_own_files(what, spec);
  auto first_volume = std::ssize(spec.mounts);
  for (const auto& volume : options.volumes)
    spec.mounts.push_back(volume_mount(what, volume));
  // A volume inside another comes after it.
  std::ranges::stable_sort(spec.mounts.begin() + first_volume,
                           spec.mounts.end(), {}, &mount_spec::target);
  if (config.volume_work)
    add_backup_mounts(facts_.work_dir, what, spec);
  if (is_builder(config))
    add_builder_mounts(facts_, what, spec);
  add_image_volumes(provisioned.image, spec);
  if (!options.image.empty())
    spec.mounts.push_back({mount_kind::directory, spec.working_directory});
  add_proc(options, spec);
  if (has_host_view(config))
    hide_users_objects(facts_.view, config, spec);
  return spec;
}

} // namespace agora
