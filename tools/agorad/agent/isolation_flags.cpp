// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/agent/isolation_flags.hpp"

#include "actors/agent/core/gpu_assignment.hpp"
#include "actors/agent/csi/csi_layout.hpp"
#include "actors/agent/isolation/isolation_planner.hpp"
#include "actors/agent/isolation/linux_host.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/sandbox/volume_disks.hpp"
#include "actors/container/network_host.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/owned_objects.hpp"
#include "runtime/isolation/cgroup_root.hpp"
#include "runtime/isolation/registry_login.hpp"
#include "runtime/messaging/tcp_socket.hpp"
#include "runtime/network/address_plan.hpp"
#include "runtime/node/command_line.hpp"
#include "runtime/node/node_config.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/user_lookup.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "tools/agorad/agent/port_scope.hpp"
#include "tools/agorad/local_cluster.hpp"
#include "tools/agorad/work_directory.hpp"

#include <caf/actor_system.hpp>
#include <sys/mount.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <unistd.h>

namespace agora {

namespace {

/// Reads the CDI files, and adds their GPUs to the agent's resources.
result<gpu_inventory> offer_gpus(const isolation_flags& flags,
                                 agent_options& options) {
  auto wanted = split_words(join_words(flags.gpu_devices), " ,");
  if (wanted.empty())
    return gpu_inventory{};
  auto found = load_gpus(split_words(flags.cdi_dirs, ":"), wanted);
  if (!found)
    return found;
  auto count = static_cast<double>(found->offered.size());
  if (auto stated = gpus_requested(options.info); stated == 0) {
    auto& added = *options.info.add_resources();
    added.set_name("gpus");
    added.set_type(v1::Value::SCALAR);
    added.mutable_scalar()->set_value(count);
  } else if (stated != count) {
    return fail(errc::invalid_config,
                "it names " + std::to_string(found->offered.size())
                  + " GPUs, but --resources has another number");
  }
  for (const auto& [id, device] : found->offered) {
    logfmt::info("agent offers a GPU name={} files={}", device.name, id);
    options.gpus.emplace_back(id, device.name);
  }
  return found;
}

status read_network_flags(const isolation_flags& flags,
                          const agent_options& options,
                          isolation_settings& into) {
  // Debian resolves a machine's own name to loopback. Then the route to a
  // master shows the address.
  auto targets = options.masters;
  targets.insert(targets.begin(), {options.info.hostname(), 1});
  for (auto& address = into.network_address; const auto& target : targets)
    if (auto own = address.empty() ? own_address_towards(target) : "";
        network::parse_ipv4(own) && !own.starts_with("127."))
      address = own;
  if (into.network_address.empty())
    into.network_address = options.info.hostname();
  for (const auto& master : options.masters)
    into.master_ports.push_back(master.port);
  if (flags.network_users.empty())
    return {};
  into.network_users = split_words(flags.network_users, " ,");
  for (const auto& name : into.network_users)
    if (auto user = look_up_user(name); !user)
      return fail(errc::invalid_config,
                  "network-users: " + text_of(user.error()));
  return {};
}

status read_lending_flags(const isolation_flags& flags,
                          agent_options& options) {
  if (flags.lend_after < std::chrono::seconds{1}
      || flags.lend_after > std::chrono::days{7})
    return fail(errc::invalid_config, "lend-after: must be from 1s to 7 days");
  options.lends = flags.settings.lends;
  options.lend_after = flags.lend_after;
  const auto& missing = options.isolation.missing();
  for (const std::string feature : {"cpu", "mem"})
    if (options.lends && missing.contains(feature))
      return fail(errc::invalid_config,
                  "lend: this agent could not limit the " + feature
                    + " of borrowers: " + missing.at(feature));
  return {};
}

} // namespace

void add_isolation_options(command& cmd, isolation_flags& flags) {
  auto& settings = flags.settings;
  cmd.choice("--isolation", flags.mode, {"auto", "strict", "none"},
             "which tasks get limits and namespaces: those that ask, all, or "
             "none; by default strict on a secure agent, and else auto");
  cmd.option("--cgroups-root", settings.cgroups_root,
             "the parent of the tasks' cgroups, in each hierarchy");
  cmd.option("--max-processes", settings.max_processes,
             "processes and threads of an isolated task; 0: no limit");
  cmd.flag("--lend", settings.lends,
           "offer the cpus and memory that tasks reserve but do not use to "
           "preemptible work");
  cmd.option("--lend-after", flags.lend_after,
             "how long room must have been unused before it is lent");
  cmd.option("--disk-check-interval", settings.disk_interval,
             "between scans of the tasks' disk use; 0: no disk limits");
  cmd.flag("--allow-privileged", settings.allow_privileged,
           "allow privileged containers, all capabilities, no seccomp, and the "
           "host's pids and IPC");
  cmd.list("--allowed-capabilities", settings.allowed_capabilities, "NAME",
           "capabilities that containers may add");
  cmd.list("--allowed-host-paths", settings.allowed_host_paths, "PATH[:ro]",
           "host paths that containers may mount, with all below them");
  cmd.list("--hidden-paths", settings.hidden_paths, "DIRECTORY",
           "what tenants' tasks do not see, beside the work directory and "
           "/var/lib/agora");
  cmd.option("--protected-ports", flags.protected_ports,
             "ports that tenants' tasks cannot bind, as 8080,10000-29999; by "
             "default those of Agora's nodes");
  cmd.list("--gpu-devices", flags.gpu_devices, "KIND[=NAME]",
           "CDI devices to offer as gpus, such as nvidia.com/gpu");
  cmd.option("--cdi-dirs", flags.cdi_dirs,
             "directories of CDI files, separated by ':'; later ones win");
  cmd.option("--build-cache-size", flags.build_cache,
             "room for the caches of all projects' builds");
  cmd.option("--build-cache-dir", flags.settings.build_cache_dir,
             "directory for those caches, if not WORK_DIR/builds; it must be "
             "on the same file system");
  cmd.option("--image-cache-size", flags.image_cache,
             "disk space for unpacked images");
  cmd.option("--image-pull-timeout", settings.pull_timeout,
             "for an image to be pulled and unpacked");
  cmd.list("--insecure-registries", settings.insecure_registries, "HOST[:PORT]",
           "registries that may use HTTP, as those on loopback may");
  cmd.option("--seccomp-profile-dir", settings.seccomp_profile_dir,
             "directory of seccomp profiles, in Docker's format");
  cmd.option("--registry-auth-file", settings.registry_auth_file,
             "logins for registries, in the format of Docker's config.json");
  cmd.option("--cni-plugins", settings.cni.plugins,
             "directories of the CNI plugins, separated by ':'");
  cmd.option("--cni-config-dir", settings.cni.config_dir,
             "directory of the CNI configurations of named networks");
  cmd.option("--cni-timeout", settings.cni.timeout,
             "for one call of a CNI plugin");
  cmd.option("--bridge-subnet", settings.cni.bridge_subnet,
             "addresses of containers on the bridge network");
  cmd.option("--network-address", settings.network_address,
             "where the cluster network's tunnel ends; by default the agent's "
             "own address");
  cmd.option(
    "--network-mtu", settings.network_mtu,
    "of the path between machines; by default the interface's, up to 1500");
  cmd.option("--network-users", flags.network_users,
             "users of the host that reach every task of the cluster network; "
             "by default root,agora-discovery");
  cmd.choice(
    "--task-ports", flags.task_ports, {"open", "advertised", "cluster"},
    "who reaches the ports that Agora assigns: anybody at any address, "
    "anybody at the agent's address, or there only the cluster's "
    "machines; the last also covers service ports and DNS, and is the default");
  cmd.list("--task-ports-from", settings.rules.admitted, "RANGE",
           "addresses that reach those ports anyway, as 203.0.113.0/24");
  cmd.flag("--allow-metadata", settings.rules.allows_metadata,
           "let containers reach a cloud's metadata service, which has the "
           "machine's credentials");
  cmd.option("--output-file-size", flags.log_file,
             "at which a task's stdout and stderr are rotated; 0: never");
  cmd.option("--output-files", flags.log_files,
             "how many files of each are kept");
}

result<std::shared_ptr<container_host>>
make_container_host(const isolation_flags& flags, agent_options& options) {
  constexpr uint32_t most_log_files = 1000;
  if (flags.log_files < 3 || flags.log_files > most_log_files)
    return fail(errc::invalid_config, "output-files: from 3 to 1000");
  options.output = {flags.log_file.bytes, flags.log_files};
  auto settings = flags.settings;
  settings.image_cache_bytes = flags.image_cache.bytes;
  settings.build_cache_bytes = flags.build_cache.bytes;
  settings.disk_headroom = options.gc.disk_headroom;
  settings.distrusts_image_users = options.guard != nullptr;
  settings.mode = options.guard ? "strict" : "auto";
  if (!flags.mode.empty())
    settings.mode = flags.mode;
  for (auto* list :
       {&settings.allowed_capabilities, &settings.allowed_host_paths,
        &settings.insecure_registries, &settings.hidden_paths,
        &settings.rules.admitted})
    *list = split_words(join_words(*list), " ,");
  auto plugins = split_words(settings.cni.plugins, ":");
  for (std::error_code ignored; auto& path : plugins)
    path = std::filesystem::absolute(path, ignored);
  settings.cni.plugins = join_words(plugins, ":");
  for (auto* path : {&settings.registry_auth_file, &settings.build_cache_dir,
                     &settings.seccomp_profile_dir, &settings.cni.config_dir})
    if (std::error_code ignored; !path->empty())
      *path = std::filesystem::absolute(*path, ignored);
  if (!settings.registry_auth_file.empty()
      && ::access(settings.registry_auth_file.c_str(), R_OK) != 0)
    return fail(errc::invalid_config, "registry-auth-file: cannot read "
                                        + settings.registry_auth_file);
  if (has_credentials_store(read_small_file(settings.registry_auth_file)))
    logfmt::warn("credsStore is not used: name its helper for each registry in "
                 "credHelpers path={}",
                 settings.registry_auth_file);
  if (std::error_code ignored;
      !settings.seccomp_profile_dir.empty()
      && !std::filesystem::is_directory(settings.seccomp_profile_dir, ignored))
    return fail(errc::invalid_config,
                "seccomp-profile-dir: " + settings.seccomp_profile_dir
                  + " is not a directory");
  for (const auto& path : settings.hidden_paths)
    if (std::error_code ignored; !std::filesystem::is_directory(path, ignored))
      return fail(errc::invalid_config, "hidden-paths: " + quoted_excerpt(path)
                                          + " is not a directory");
  if (::geteuid() == 0)
    settings.hidden_paths.push_back(default_work_dir(""));
  if (auto above = options.work_dir.parent_path(); is_local_cluster(above))
    settings.hidden_paths.push_back(above);
  if (auto offered = resources_from_wire(options.info.resources())) {
    if (auto both = settings.ports.intersected(offered->ports()); !both.empty())
      logfmt::warn(
        "a protected port is offered, so a tenant can request it port={}",
        both.intervals().front().first);
    settings.ports = settings.ports.united(offered->ports());
    for (const auto& disk : sources_of(*offered))
      settings.disk_directories.emplace_back(disk_directory(disk.root));
  }
  if (auto err = read_network_flags(flags, options, settings))
    return err;
  if (auto err = choose_port_scope(flags.task_ports, options, settings))
    return err;
  if (auto err = flags.starts_tasks ? check_port_rules(settings) : status{})
    return err;
  auto gpus = offer_gpus(flags, options);
  // At a boot, the CDI file may come after the agent. Unlike a wrong setting,
  // that gives the exit code after which systemd starts the agent again.
  if (!gpus)
    return fail(code_of(gpus.error()), "gpu-devices: " + text_of(gpus.error()));
  settings.gpus = std::move(*gpus);
  auto host = make_linux_host(settings, options.work_dir, options.fetcher);
  if (!host)
    return host;
  const auto& support = options.isolation = (*host)->support();
  if (constexpr std::chrono::seconds least_retention = std::chrono::hours{1};
      options.gc.volume_retention.value_or(least_retention) >= least_retention)
    options.isolation.add_features(retains_volumes_feature);
  if (auto err = read_lending_flags(flags, options))
    return err;
  if (options.guard && support.missing().contains("devices")
      && !support.missing().contains("tenants"))
    return fail(
      errc::invalid_config,
      "gpu-devices: this agent could not keep tenants from each other's GPUs: "
        + support.missing().at("devices"));
  if (options.guard && support.missing().contains("tenants"))
    logfmt::warn("agent cannot confine tenants, and runs only those whose "
                 "policy has --any-agent reason={}",
                 support.missing().at("tenants"));
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const auto& [feature, reason] : support.missing())
    by_reason[reason].push_back(feature);
  for (auto& [reason, features] : by_reason) {
    std::ranges::sort(features);
    logfmt::log(settings.mode == "strict" ? spdlog::level::warn
                                          : spdlog::level::info,
                "agent cannot isolate features={} reason=\"{}\"",
                join_words(features, ","), reason);
  }
  return host;
}

status prepare_cgroups(const isolation_flags& flags,
                       const agent_options& options) {
  if (flags.mode == "none" || ::geteuid() != 0)
    return {};
  isolation_settings only_root;
  const auto& root = only_root.cgroups_root = flags.settings.cgroups_root;
  if (auto err = check_isolation_settings(only_root))
    return err;
  constexpr double mebibyte = 1 << 20;
  double memory = 0;
  for (const auto& one : options.info.resources())
    memory += one.name() == "mem" ? one.scalar().value() * mebibyte : 0;
  return prepare_cgroup_root(read_small_file("/proc/self/mounts"), root,
                             static_cast<uint64_t>(memory));
}

void remove_containers(const std::filesystem::path& work_dir,
                       const std::vector<std::string>& given) {
  isolation_settings settings;
  for (const auto& one : given) {
    auto name = one.substr(0, one.find('='));
    std::ranges::replace(name, '_', '-');
    for (auto [known, value] :
         {std::pair{"cgroups-root", &settings.cgroups_root},
          {"cni-plugins", &settings.cni.plugins},
          {"isolation", &settings.mode}})
      if (name == known)
        *value = one.substr(one.find('=') + 1);
  }
  // Otherwise the work directory could not be moved, and deleting it would
  // delete the data of the volumes that no driver has unmounted.
  ::umount2(csi_root(work_dir).c_str(), MNT_DETACH | UMOUNT_NOFOLLOW);
  std::error_code ignored;
  std::filesystem::directory_iterator records{run_directory(work_dir), ignored};
  if (ignored)
    return;
  auto host = make_linux_host(settings, work_dir, {});
  if (!host)
    return;
  // Its end waits until the containers' rules are gone.
  node_config config{1};
  caf::actor_system system{config};
  (*host)->cluster_network()->spawn_actors(system);
  for (const auto& record : records)
    (*host)->destroy_cgroups(record.path().stem());
  for (const auto& container : (*host)->list())
    if (auto err = (*host)->clean_up(container);
        err || (err = (*host)->remove_files(container)))
      std::fprintf(stderr, "agorad local: %s\n",
                   printable(text_of(err)).c_str());
  (*host)->cluster_network()->stop_actors();
}

} // namespace agora
