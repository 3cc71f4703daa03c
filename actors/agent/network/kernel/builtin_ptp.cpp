// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/kernel/builtin_ptp.hpp"

#include "actors/agent/network/kernel/task_links.hpp"

namespace agora::network {

namespace {

constexpr const char* lease_root = "/run/agora/cni";

std::filesystem::path lease_directory(const json_value& config) {
  return std::filesystem::path{lease_root} / config["name"].text();
}

std::string lease_owner(const cni_builtin::request& call) {
  return call.id + "\r\n" + call.interface;
}

const json_value& first_item(const json_value& list) {
  static const json_value none;
  return list.items().empty() ? none : list.items().front();
}

/// Ignores a prefix length.
std::optional<ipv4> address_in_text(const json_value& value) {
  return parse_ipv4(value.text().substr(0, value.text().find('/')));
}

} // namespace

json_value builtin_ptp::plan(const node_layout& layout, bool is_first) {
  const json_object addresses{
    {"type", "host-local"},
    {"subnet", layout.own.text()},
    {"dataDir", lease_root},
    {"routes",
     json_array(
       1, json_object{{"dst", is_first ? "0.0.0.0/0" : layout.range.text()}})}};
  // `db` must not be tried in the host's search domains first. The attempts
  // outlast a restart of the agent.
  const json_object names{
    {"nameservers", json_array(1, ipv4_text(layout.gateway()))},
    {"options", json_array{"ndots:0", "timeout:3", "attempts:5"}}};
  return json_object{{"type", "ptp"},
                     {"mtu", layout.mtu()},
                     {"ipam", addresses},
                     {"dns", names}};
}

bool builtin_ptp::replaces(const json_value& config) const {
  return config["type"].text() == "ptp"
         && config["name"].text().starts_with("agora_")
         && config["ipam"]["dataDir"].text() == lease_root;
}

result<json_value> builtin_ptp::add(const request& call) {
  const auto& config = call.config;
  const auto& routes = config["ipam"]["routes"];
  auto own = parse_subnet(config["ipam"]["subnet"].text());
  if (!own)
    return fail(errc::launch_failed, "its configuration has no subnet");
  auto address
    = leases_.take(lease_directory(config), *own, lease_owner(call),
                   address_in_text(first_item(config["args"]["cni"]["ips"])));
  if (!address)
    return address.error();
  // The default route is no subnet to the parser.
  auto routed
    = parse_subnet(first_item(routes)["dst"].text()).value_or(subnet{0, 0});
  auto link = add_task_link({call.space, call.interface, *address, *own, routed,
                             static_cast<uint32_t>(config["mtu"].number())});
  if (!link)
    return link.error();
  json_array ends(1, json_object{{"name", *link}});
  ends.emplace_back(
    json_object{{"name", call.interface}, {"sandbox", call.space.string()}});
  const json_object given{{"version", "4"},
                          {"interface", uint32_t{1}},
                          {"address", subnet{*address, own->prefix}.text()},
                          {"gateway", ipv4_text(gateway_of(own->first))}};
  return json_value{json_object{{"cniVersion", config["cniVersion"]},
                                {"interfaces", ends},
                                {"ips", json_array(1, given)},
                                {"routes", routes},
                                {"dns", config["dns"]}}};
}

status builtin_ptp::remove(const request& call) {
  // The link goes first, so that no two tasks ever have one address.
  if (auto err = remove_task_link(call.space, call.interface))
    return err;
  leases_.give_back(
    lease_directory(call.config), lease_owner(call),
    address_in_text(first_item(call.config["prevResult"]["ips"])["address"]));
  return {};
}

} // namespace agora::network
