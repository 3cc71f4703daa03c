// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/task_attachment.hpp"

#include "actors/agent/network/kernel/builtin_ptp.hpp"
#include "runtime/base/replace_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/isolation/group_namespaces.hpp"
#include "runtime/network/network_keys.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <algorithm>
#include <charconv>

namespace agora::network {

namespace {

namespace fs = std::filesystem;

/// What a task's labels ask for.
struct task_wishes {
  std::string name;
  bool is_closed = false;
  bool is_internal = false;
  /// 0: no limit.
  uint64_t bits_per_second = 0;
};

result<task_wishes> read_wishes(const v1::NetworkInfo& wanted) {
  task_wishes wishes;
  for (const auto& label : wanted.labels().labels()) {
    const auto& text = label.value();
    auto is_valid = true;
    if (label.key() == name_label)
      is_valid = is_service_name(wishes.name = text);
    else if (label.key() == closed_label)
      wishes.is_closed = true;
    else if (label.key() == internal_label || text == internal_guard)
      wishes.is_internal = true;
    else if (const auto* end = text.data() + text.size();
             label.key() == bandwidth_label)
      is_valid
        = std::from_chars(text.data(), end, wishes.bits_per_second).ptr == end
          && wishes.bits_per_second > 0;
    if (!is_valid)
      return fail(errc::invalid_argument, "the label " + label.key()
                                            + " cannot be "
                                            + quoted_excerpt(text));
  }
  return wishes;
}

/// ptp gives each task a routed link. On a bridge, neighbours could pass the
/// policy by, and forge ARP.
cni_network plan_plugins(const node_layout& layout, bool is_first,
                         uint64_t bits_per_second) {
  json_array plugins(1, builtin_ptp::plan(layout, is_first));
  if (bits_per_second > 0) {
    // A burst must hold the largest packet, which has 64 KiB before it is
    // split.
    auto burst_bits
      = std::clamp<uint64_t>(bits_per_second / 20, 1 << 20, 1 << 30);
    plugins.emplace_back(json_object{{"type", "bandwidth"},
                                     {"ingressRate", bits_per_second},
                                     {"ingressBurst", burst_bits},
                                     {"egressRate", bits_per_second},
                                     {"egressBurst", burst_bits}});
  }
  for (auto& plugin : plugins)
    plugin.set("cniVersion", "0.4.0").set("name", layout.table());
  return {cluster_network_name, plugins, {}, true};
}

std::optional<Member> read_member(const fs::path& group) {
  Member member;
  if (!member.ParseFromString(read_small_file(group / "member"))
      || !member.has_link())
    return std::nullopt;
  return member;
}

} // namespace

status attach_task(network_driver& driver, const fs::path& group, int number,
                   const std::string& key, const std::string& tenant,
                   const v1::NetworkInfo& wanted) {
  auto wishes = read_wishes(wanted);
  if (!wishes)
    return wishes.error();
  const identity who{tenant, wishes->name};
  auto layout = driver.prepare(who);
  if (!layout)
    return layout.error();
  builtin_ptp links{driver.leases()};
  const cni_attachments interfaces{driver.settings().cni, group, &links};
  if (auto err = interfaces.add(
        number, key,
        plan_plugins(*layout, number == 0, wishes->bits_per_second), wanted))
    return err;
  auto added = interfaces.list();
  if (added.empty())
    return fail(errc::io_failed, "cannot read the record of its interface");
  Member member;
  *member.mutable_identity() = to_message(who);
  member.set_address(
    parse_ipv4(added.back().info.ip_addresses(0).ip_address()).value_or(0));
  member.set_link(added.back().host_link);
  member.set_is_closed(wishes->is_closed);
  if (wishes->is_internal)
    member.set_is_internal(true);
  auto err = replace_file(group / "member", member.SerializeAsString());
  return err ? err : driver.admit(member, group / "net");
}

status detach_task(network_driver& driver, const fs::path& group,
                   const cni_networks& present) {
  auto member = read_member(group);
  if (auto err = member ? driver.release(*member) : status{})
    return err;
  builtin_ptp links{driver.leases()};
  auto err
    = cni_attachments{driver.settings().cni, group, &links}.release(present);
  if (member)
    driver.clear_flows_soon();
  return err;
}

void adopt_tasks(network_driver& driver, const fs::path& groups) {
  std::error_code ignored;
  for (const auto& group : fs::directory_iterator{groups, ignored})
    if (auto member = read_member(group);
        member && is_namespace_file(group.path() / "net"))
      driver.adopt(*member, group.path() / "net");
}

} // namespace agora::network
