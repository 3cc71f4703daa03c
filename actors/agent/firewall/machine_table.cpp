// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/machine_table.hpp"

#include "actors/agent/firewall/guest_limits.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/balancer_keys.hpp"
#include "runtime/network/address_plan.hpp"
#include "runtime/network/machine_addresses.hpp"
#include "runtime/security/crypto.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <map>
#include <set>

namespace agora::firewall {

namespace {

using element_set = std::set<std::string>;

std::string set_script(const char* declaration, const element_set& elements) {
  auto list = join_words({elements.begin(), elements.end()}, ", ");
  return fmt::format("{}; {}}}\n", declaration,
                     list.empty() ? "" : "elements = { " + list + " }; ");
}

const char* family_of(const std::string& address) {
  return network::is_ipv6(address) ? "ip6" : "ip";
}

/// Translation comes after that of iptables, which has the ports of named
/// networks and of older releases' tasks.
constexpr auto guest_chains = R"(
chain check_guest {{
  type filter hook prerouting priority raw
  # Mapped ports answer on loopback, for which these links route it.
  iifname "{device}" ip daddr 127.0.0.0/8 drop
  ip daddr {docker_resolver} meta l4proto {{ tcp, udp }} th dport 53 accept
  iif != lo ip saddr @guests ip daddr 127.0.0.0/8 drop
}}
chain translate {{
  type nat hook prerouting priority -99
  ip saddr @resolving ip daddr {gateway} meta l4proto {{ tcp, udp }} \
    th dport 53 dnat ip to {gateway} : {resolver}
  # The cluster network has not translated it, so it would reach the machine.
  iif != lo ip saddr @guests ip daddr {docker_resolver} drop
  fib daddr type local goto map_port
}}
chain translate_own {{
  type nat hook output priority -99
  fib daddr type local goto map_port
}}
chain map_port {{
  meta nfproto ipv4 meta l4proto {{ tcp, udp }} \
    dnat ip to meta l4proto . th dport map @mapped
}}
chain translate_source {{
  type nat hook postrouting priority 101
  ip saddr {bridge} ip daddr != {{ {bridge}, 224.0.0.0/4 }} masquerade
  # These answers would not pass the translation on their way back.
  ip saddr {{ {bridge}, 127.0.0.0/8 }} ip daddr @guests ct status dnat masquerade
}}
chain keep_lookups {{
  type filter hook output priority filter
  # While the agent restarts, a lookup should be repeated, and not fail.
  ip daddr @resolving icmp code port-unreachable ct reply ip saddr {gateway} \
    ct status dnat drop
}}
)";

std::string guest_script(const network::subnet& bridge,
                         const network::RuleState& state) {
  element_set guests;
  element_set resolving;
  element_set mapped;
  for (const auto& [owner, guest] : state.guests()) {
    auto address = network::ipv4_text(guest.address());
    guests.insert(address);
    if (guest.needs_resolver())
      resolving.insert(address);
    for (const auto& one : guest.mappings())
      mapped.insert(fmt::format("{} . {} : {} . {}",
                                one.is_udp() ? "udp" : "tcp", one.host_port(),
                                address, one.port()));
  }
  return set_script("set guests { type ipv4_addr", guests)
         + set_script("set resolving { type ipv4_addr", resolving)
         + set_script("map mapped { type inet_proto . inet_service : "
                      "ipv4_addr . inet_service",
                      mapped)
         + fmt::format(
           guest_chains, fmt::arg("device", bridge_device),
           fmt::arg("bridge", bridge.text()),
           fmt::arg("resolver", resolver_port),
           fmt::arg("docker_resolver", network::ipv4_text(docker_resolver)),
           fmt::arg("gateway",
                    network::ipv4_text(network::gateway_of(bridge.first))));
}

/// It comes before any translation, whose packets skip the input rules. It sees
/// each packet, so a connection that was faster than the rule ends.
constexpr auto guard_chains = R"(
chain find_assigned {{
  type filter hook prerouting priority -110
  meta l4proto {{ tcp, udp }} th dport @assigned fib daddr type local goto guard
{}}}
chain guard {{
  ct direction reply accept
  iifname {{ "lo", "{}" }} accept
{}  drop
}}
)";

/// Only at discovery's own addresses, since another program may have the same
/// port at others, as the name server of a virtual machine's bridge does.
std::string socket_rules(const network::RuleState& state) {
  std::map<std::string, element_set> ports;
  for (const auto& socket : state.sockets()) {
    const auto& address = socket.address();
    auto target = address.empty()
                    ? "fib daddr type local"
                    : fmt::format("{} daddr {}", family_of(address), address);
    ports[target + (socket.is_udp() ? " udp" : " tcp")].insert(
      std::to_string(socket.port()));
  }
  std::string rules;
  for (const auto& [target, numbers] : ports)
    rules += fmt::format("  {} dport {{ {} }} goto guard\n", target,
                         join_words({numbers.begin(), numbers.end()}, ", "));
  return rules;
}

std::string guard_script(const rule_settings& settings,
                         const network::RuleState& state) {
  element_set assigned;
  for (const auto& [port, owner] : state.assigned())
    assigned.insert(std::to_string(port));
  const std::string family = family_of(settings.address);
  element_set machines;
  for (const auto& address : state.machines().hosts())
    if (family == family_of(address))
      machines.insert(address);
  auto sources = settings.admitted;
  if (state.has_network())
    sources.push_back(state.network().range());
  std::string rules;
  for (const auto& range : sources)
    rules += fmt::format("  {} saddr {} accept\n", family_of(range), range);
  auto from_machines = family + " saddr @machines ";
  // The balancers must still reach the tasks that an older release has left
  // open, though no leader has named the machines yet.
  auto condition = settings.scope != port_scope::cluster ? ""
                   : state.has_machines()                ? from_machines
                                          : "th dport @assigned ";
  rules += fmt::format("  {} daddr {} {}accept\n", family, settings.address,
                       condition);
  return set_script("set assigned { type inet_service", assigned)
         + set_script(family == "ip" ? "set machines { type ipv4_addr"
                                     : "set machines { type ipv6_addr",
                      machines)
         + fmt::format(guard_chains,
                       "  " + from_machines + "accept\n" + socket_rules(state),
                       bridge_device, rules);
}

} // namespace

bool rule_settings::exposes_tasks() const {
  return scope != port_scope::cluster && network::is_public_address(address);
}

bool is_own_table(const std::string& name) {
  constexpr std::string_view prefix = "agora_";
  return name.starts_with(prefix) && name.size() == prefix.size() + 8
         && name.find_last_not_of("0123456789abcdef") < prefix.size();
}

std::string short_hash(const std::string& text) {
  return encode_hex(sha256_of(text)).substr(0, 8);
}

std::set<std::string>
admitted_sources(const rule_settings& settings, const network::RuleState& state,
                 const std::vector<network::link_address>& own) {
  element_set ranges{"127.0.0.0/8", "::1", settings.bridge_subnet};
  if (state.has_network())
    ranges.insert(state.network().range());
  auto sources = ranges;
  sources.insert(settings.admitted.begin(), settings.admitted.end());
  sources.insert(state.machines().hosts().begin(),
                 state.machines().hosts().end());
  // Gateways come and go with tasks, and each change reloads HAProxy.
  for (const auto& link : own)
    if (std::ranges::none_of(ranges, [&](const std::string& range) {
          return network_contains(range, link.address);
        }))
      sources.insert(link.address);
  return sources;
}

table_plan plan_table(const rule_settings& settings,
                      const network::RuleState& state) {
  std::string body;
  if (auto bridge = network::parse_subnet(settings.bridge_subnet);
      bridge && !state.guests().empty())
    body += guest_script(*bridge, state);
  if (!state.assigned().empty() || !state.sockets().empty())
    body += guard_script(settings, state);
  body += guest_limits_script(settings, state);
  auto table = "table inet agora_" + settings.agent;
  table_plan plan{fmt::format("add {0}\ndelete {0}\n", table), {}};
  if (body.empty())
    return plan;
  plan.version = "version_" + short_hash(body);
  plan.script
    += fmt::format("{} {{\n{}chain {} {{}}\n}}\n", table, body, plan.version);
  return plan;
}

} // namespace agora::firewall
