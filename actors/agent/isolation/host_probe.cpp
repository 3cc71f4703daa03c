// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/host_probe.hpp"

#include "actors/agent/isolation/builder_files.hpp"
#include "runtime/base/architecture.hpp"
#include "runtime/base/mapped_ids.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/images/build_protocol.hpp"
#include "runtime/isolation/bridge_network.hpp"
#include "runtime/isolation/group_namespaces.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/isolation/orphan_inodes.hpp"
#include "runtime/isolation/seccomp_profile.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/socket_scope.hpp"
#include "runtime/process/user_lookup.hpp"
#include "runtime/validation/network_options.hpp"
#include "runtime/validation/volume_work.hpp"

#include <linux/magic.h>
#include <sys/vfs.h>

#include <unistd.h>

namespace agora {

namespace {

/// Builds both variants of a filter, and returns why it cannot.
std::string build_filters(result<std::vector<uint64_t>> (*build)(bool),
                          std::vector<uint64_t>& plain,
                          std::vector<uint64_t>& under_quota) {
  for (auto has_quota : {false, true}) {
    auto filter = build(has_quota);
    if (!filter)
      return text_of(filter.error());
    (has_quota ? under_quota : plain) = std::move(*filter);
  }
  return {};
}

std::string missing_for_images(host_facts& facts) {
  for (const std::string tool : {"skopeo", "umoci"})
    if (find_host_program(tool).empty())
      return "install " + tool;
  if (struct statfs disk{}; ::statfs(facts.work_dir.c_str(), &disk) == 0
                            && disk.f_type == OVERLAYFS_SUPER_MAGIC)
    return "its work directory is on an overlay";
  return build_filters(default_seccomp_filter, facts.seccomp_filter,
                       facts.quota_seccomp_filter);
}

std::string missing_for_tenants(host_facts& facts) {
  return build_filters(keyring_seccomp_filter, facts.keyring_filter,
                       facts.quota_keyring_filter);
}

} // namespace

host_facts probe_host(const isolation_settings& settings,
                      const cni_networks& networks,
                      const std::filesystem::path& work_dir,
                      const std::filesystem::path& programs) {
  host_facts facts;
  facts.view = find_host_view(work_dir, settings.hidden_paths, programs);
  facts.view.volumes = find_volume_directories(settings.allowed_host_paths);
  facts.work_dir = work_dir;
  auto& support = facts.support;
  auto note = [&](const std::string& feature, const std::string& why_not) {
    if (why_not.empty())
      support.add_features(feature);
    else
      (*support.mutable_missing())[feature] = why_not;
  };
  const std::string turned_off
    = settings.mode == "none" ? "it has --isolation none" : "";
  const auto barred
    = turned_off.empty() && ::geteuid() != 0 ? "it is not root" : turned_off;
  if (barred.empty())
    facts.cgroups
      = cgroups{read_small_file("/proc/self/mounts"), settings.cgroups_root};
  facts.inherited_cgroups = facts.cgroups.inherited();
  support.set_mode(settings.mode);
  support.set_architecture(host_architecture());
  for (const auto& name : list_seccomp_profiles(settings.seccomp_profile_dir))
    support.add_seccomp_profiles(name);
  static_assert(this_release == 25, "only 0.24 reads these four: delete them");
  for (const auto* feature : {"compose", "docker-rules", "transfers", "undo"})
    note(feature, "");
  if (!find_host_program("rsync").empty())
    note("rsync", "");
  // As a missing feature, it would fail `agorad check` where nobody wants it.
  if (!find_host_program("restic").empty())
    note(backups_feature, "");
  note("users", ::geteuid() != 0 ? "it is not root" : "");
  if (::geteuid() != 0) {
    if (auto own = look_up_user(""))
      support.add_only_user(own->name);
    support.add_only_user(std::to_string(::geteuid()));
  }
  if (!facts.cgroups.version().empty())
    support.set_cgroups(facts.cgroups.version());
  for (auto [feature, controller] :
       {std::pair{"cpu", "cpu"}, {"mem", "memory"}, {"pids", "pids"}})
    note(feature, !barred.empty() || facts.cgroups.has(controller)
                    ? barred
                    : std::string{"it cannot write to the cgroup controller "}
                        + controller);
  note("disk", settings.disk_interval.count() == 0
                 ? "it has --disk-check-interval 0"
                 : turned_off);
  note("unlinked", barred.empty() ? missing_for_orphans(work_dir) : barred);
  auto no_namespaces = barred.empty() ? missing_for_namespaces() : barred;
  note("namespaces", no_namespaces);
  note("csi", no_namespaces);
  note("images",
       no_namespaces.empty() ? missing_for_images(facts) : no_namespaces);
  note("bridge", no_namespaces.empty() ? missing_for_bridge(settings.cni)
                                       : no_namespaces);
  for (const auto& [name, network] : networks)
    note(network_feature(name),
         no_namespaces.empty() ? network.obstacle : no_namespaces);
  note("tenants",
       no_namespaces.empty() ? missing_for_tenants(facts) : no_namespaces);
  note("ports",
       barred.empty() ? facts.cgroups.missing_for_port_filters() : barred);
  if (!settings.gpus.offered.empty())
    note("devices",
         barred.empty() && !facts.cgroups.enable_device_filters()
           ? "it has neither eBPF for cgroups nor the devices controller"
           : barred);
  note("sockets", no_namespaces.empty() && !socket_scope()
                    ? "it needs Linux 6.12 with Landlock"
                    : no_namespaces);
  note("userns", no_namespaces.empty()
                   ? missing_for_user_namespaces(work_dir, first_mapped_id)
                   : no_namespaces);
  // Like backups, these two are never reported as missing.
  if (!support.missing().contains("images"))
    note(built_images_feature, "");
  if (!support.missing().contains("images")
      && !support.missing().contains("userns")
      && !find_host_program("runc").empty()
      && !find_host_program(images::buildkit_program, programs.native())
            .empty())
    note(builds_feature, "");
  facts.builder_paths
    = find_builder_paths(facts.view, programs / "agora-fetch");
  return facts;
}

} // namespace agora
