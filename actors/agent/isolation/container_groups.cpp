// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/container_groups.hpp"

#include "actors/agent/firewall/guest_ports.hpp"
#include "actors/agent/isolation/name_files.hpp"
#include "actors/agent/network/task_attachment.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/isolation/bridge_network.hpp"
#include "runtime/isolation/group_namespaces.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/unique_fd.hpp"

#include <sys/mount.h>

#include <fcntl.h>
#include <fstream>

namespace agora {

namespace fs = std::filesystem;

namespace {

/// After a power cut, only its container leads to a group's addresses.
void sync_membership(const fs::path& container) {
  for (const auto* part : {"group/members", "group/..", ".", ".."})
    if (const unique_fd directory{
          ::open((container / part).c_str(), O_RDONLY | O_CLOEXEC)})
      ::fsync(directory.get());
}

} // namespace

status container_groups::join(const std::string& key,
                              const container_config& config) {
  const std::lock_guard guard{members_};
  auto group = group_directory(work_dir_, config.group);
  std::error_code code;
  fs::create_directory_symlink(fs::path{"../../groups"} / group.filename(),
                               container_directory(work_dir_, key) / "group",
                               code);
  if (!code || code == std::errc::file_exists)
    code = make_directories(group / "members" / key, 0700);
  // Its containers may have different users. Nothing else can reach it.
  if (!code)
    code = make_directories(group / "files", 0777);
  return code ? fail(errc::io_failed,
                     "cannot make " + group.string() + ": " + code.message())
              : status{};
}

status
container_groups::attach_to_bridge(const std::string& key,
                                   const container_config& config) const {
  auto directory = group_directory(work_dir_, config.group);
  const cni_attachments group{cni_, directory};
  const auto& options = config.options;
  v1::NetworkInfo wanted;
  wanted.mutable_port_mappings()->Add(options.ports.begin(),
                                      options.ports.end());
  const firewall::guest_ports ports{rules_, wanted};
  network::RuleState::Guest guest;
  guest.set_is_on_bridge(true);
  guest.set_needs_resolver(ports.is_own() && options.name_servers.empty()
                           && !reaches_name_server(host_resolver(options)));
  auto bridge = bridge_network(cni_, !ports.is_own(), guest.needs_resolver());
  auto err = group.add(0, key, bridge, wanted);
  auto added = group.list();
  return err || added.empty() ? err
                              : ports.add(directory, key, added[0], guest);
}

status container_groups::attach_to_cluster(const std::string& key,
                                           const container_config& config,
                                           int number) const {
  auto directory = group_directory(work_dir_, config.group);
  auto wanted = config.options.networks.at(number);
  const firewall::guest_ports ports{rules_, wanted};
  auto err = network::attach_task(cluster_, directory, number, key,
                                  config.confinement.network_tenant(), wanted);
  auto added = cni_attachments{cni_, directory}.list();
  return err || added.empty() ? err : ports.add(directory, key, added.back());
}

status container_groups::attach_to_named(const std::string& key,
                                         const container_config& config,
                                         int number) const {
  const cni_attachments group{cni_, group_directory(work_dir_, config.group)};
  const auto& wanted = config.options.networks.at(number);
  const auto& named = networks_.at(wanted.name());
  auto err = group.add(number, key, named, wanted);
  auto added = group.list();
  return err || added.empty()
           ? err
           : firewall::group_masqueraded_link(named, added.back());
}

status container_groups::attach(const std::string& key,
                                const container_config& config) const {
  const auto& options = config.options;
  if (options.network == network_mode::bridge)
    return attach_to_bridge(key, config);
  // The host's `check` has refused all other networks but the cluster's.
  auto is_configured = [&](const v1::NetworkInfo& wanted) {
    return networks_.contains(wanted.name());
  };
  if (std::ranges::any_of(options.networks, is_configured))
    sync_membership(container_directory(work_dir_, key));
  for (auto number = 0; const auto& wanted : options.networks) {
    if (auto err = is_configured(wanted)
                     ? attach_to_named(key, config, number)
                     : attach_to_cluster(key, config, number))
      return fail(code_of(err),
                  "network " + wanted.name() + ": " + text_of(err));
    ++number;
  }
  return {};
}

status container_groups::detach(const fs::path& group) const {
  firewall::release_guest(rules_, group);
  return network::detach_task(cluster_, group, networks_);
}

status container_groups::set_up(const std::string& key,
                                const container_config& config) const {
  auto group = group_directory(work_dir_, config.group);
  const auto& options = config.options;
  std::error_code ignored;
  if (fs::exists(group / "address", ignored)
      && (is_namespace_file(group / "net") || is_namespace_file(group / "ipc")))
    return {};
  // An earlier attempt may have come half-way, or be from before a reboot.
  fs::remove(group / "address", ignored);
  auto err = detach(group);
  for (const auto* name : {"net", "ipc", "shm"})
    ::umount2((group / name).c_str(), MNT_DETACH);
  if (!err && config.in_task_group)
    err = make_ipc_namespace(group, options.shm_bytes);
  if (!err && options.network != network_mode::host)
    err = make_network_namespace(group);
  if (!err)
    err = attach(key, config);
  if (!err
      && !(std::ofstream{group / "address"}
           << first_address(attachments_of(key)) << std::flush))
    return fail(errc::io_failed, "cannot write in " + group.string());
  return err;
}

status container_groups::leave(const std::string& key) {
  auto own = container_directory(work_dir_, key);
  // It goes with the files of its last member.
  auto dissolved = own / "dissolved";
  std::error_code code;
  {
    const std::lock_guard guard{members_};
    auto name = fs::read_symlink(own / "group", code).filename();
    auto group = work_dir_ / "groups" / name;
    if (!code) {
      fs::remove(group / "members" / key, code);
      if (fs::is_empty(group / "members", code))
        fs::rename(group, dissolved, code);
      fs::remove(own / "group", code);
    }
  }
  return detach(dissolved);
}

std::vector<network_attachment>
container_groups::attachments_of(const std::string& key) const {
  auto group = container_directory(work_dir_, key) / "group";
  auto all = cni_attachments{cni_, group}.list();
  // Earlier versions stored only the address.
  if (auto address = read_small_file(group / "address");
      all.empty() && !address.empty())
    all.emplace_back().info.add_ip_addresses()->set_ip_address(address);
  return all;
}

} // namespace agora
