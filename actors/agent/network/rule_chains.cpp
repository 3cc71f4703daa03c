// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/rule_chains.hpp"

#include "runtime/base/words.hpp"

#include <set>

namespace agora::network {

namespace {

/// No set has intervals, because nft would read all its elements at each
/// change.
constexpr std::string_view table_sets = R"(
# This agent's tasks: their links, addresses and tenants' marks, and the marks
# that each may send and receive.
set links { type ifname; }
set sources { type ifname . ipv4_addr; }
set hairpins { type ipv4_addr . ipv4_addr; }
map tenants { type ipv4_addr : mark; }
set allowed { type ipv4_addr . mark; }
set admitted { type ipv4_addr . mark; }
set internal { type ipv4_addr; }

# A service's mark: by an instance's address if it has a policy, and otherwise
# by its tenant's mark and its virtual address.
map guarded { type ipv4_addr : mark; }
map shared { type mark . ipv4_addr : mark; }

map services { type ipv4_addr : verdict; }
map slots { typeof ip daddr . numgen random mod 1 : ip daddr; }
map vips { type mark . ipv4_addr . inet_service : verdict; }
map tcp_slots { typeof meta mark . ip daddr . tcp dport . numgen random mod 1 \
                : ip daddr . tcp dport; }
map udp_slots { typeof meta mark . ip daddr . udp dport . numgen random mod 1 \
                : ip daddr . udp dport; }

set peers { type ipv4_addr; }
set sentinels { type ipv4_addr; }
)";

/// In the order in which a packet from one task to another meets them.
constexpr std::string_view task_chains = R"(
chain check_source {
  type filter hook prerouting priority raw
  iifname . ip saddr @sources accept
  iifname @links drop
  iifname $tunnel meta mark set meta mark | $marked accept
  ip saddr $range iif != lo fib saddr . iif oif missing drop
}

chain translate {
  type nat hook prerouting priority dstnat - 5
  iifname != @links accept
  ip daddr { $gateway, $docker_resolver } meta l4proto { tcp, udp } \
    th dport 53 dnat to $gateway : $resolver
  meta mark set ip saddr map @tenants
  meta l4proto { tcp, udp } meta mark . ip daddr . th dport vmap @vips
  ip daddr vmap @services
}

# Every packet is marked, so a withdrawn right ends open connections too.
chain mark_target {
  type filter hook prerouting priority dstnat + 5
  iifname != @links accept
  meta mark set 0
  ct direction reply accept
  # NAT skips such a packet, and its receiver would reset the connection.
  ct state invalid drop
  ip saddr @internal goto mark_internal
  ip daddr != $range accept
  ip daddr $virtual goto refuse
  meta mark set ip daddr map @guarded ip saddr . meta mark @allowed accept
  meta mark set ip saddr map @tenants
  meta mark set meta mark . ct original ip daddr map @shared
}

# It comes before routing, so it closes the machine's own ports too.
chain mark_internal {
  ip daddr $gateway meta l4proto { tcp, udp } th dport $resolver accept
  meta mark set ip daddr map @guarded ip saddr . meta mark @allowed accept
  goto refuse
}

chain admit {
  type filter hook forward priority filter
  # Masquerading would give this packet an address that the peer trusts.
  udp dport $port ip daddr @peers drop
  ip daddr != $range accept
  ct direction reply accept
  ip daddr != $own meta mark & $marked != 0 accept
  ip daddr . meta mark @admitted accept
  meta mark $trusted accept
  # A mapped host port is open to all.
  ip saddr != $range ct status dnat accept
  ct status dnat ct original ip daddr $machine accept
  goto refuse
}

chain translate_source {
  type nat hook postrouting priority srcnat - 5
  ip saddr . ip daddr @hairpins masquerade
  ip saddr $own ip daddr != $range masquerade
  # These keep the client's address. Later chains, such as portmap's, would
  # take a bit of the mark for an order to masquerade.
  ip saddr $range ip daddr $own snat to ip saddr
  oifname $tunnel snat to ip saddr
}

chain refuse {
  ct state != new drop
  meta l4proto tcp reject with tcp reset
  reject
}
)";

constexpr std::string_view host_chains = R"(
chain check_host {
  type filter hook output priority filter
  udp dport 9 ip daddr @sentinels drop
  ip daddr $range goto from_host
  # A socket that is bound to a link can broadcast on it.
  oifname @links goto from_host
}

chain from_host {
  # While the agent restarts, a lookup should be repeated, and not fail.
  icmp code port-unreachable ct status dnat ct reply ip saddr $gateway drop
  ct direction reply accept
  meta mark $trusted accept
  ip daddr $virtual goto refuse
  meta mark set $trusted
  ct state != new accept
  ct status dnat accept
  meta skuid $users accept
  goto refuse
}
)";

/// vxlan has no authentication, so only the kernels of agents may send to it.
constexpr std::string_view tunnel_chains = R"(
# The outer packet inherits the mark, which no ordinary socket can set.
chain enter_tunnel {
  type filter hook postrouting priority filter
  oifname $tunnel meta mark set meta mark | $marked
}

chain send_tunnel {
  type filter hook output priority raw
  udp dport $port ip daddr @peers meta mark & $marked != 0 \
    meta mark set 0 notrack accept
  udp dport $port ip daddr @peers drop
}

chain receive_tunnel {
  type filter hook prerouting priority raw
  udp dport $port ip daddr $end ip saddr @peers fib saddr . iif oif exists \
    meta mark set $marked notrack
}

chain guard_tunnel {
  type filter hook input priority filter
  udp dport $port ct state untracked meta mark $marked accept
  udp dport $port drop
}
)";

/// With encryption, packets between the machines' own addresses are routed into
/// WireGuard too. They keep these addresses, so programs and firewalls see no
/// difference.
constexpr std::string_view wireguard_chains = R"(
set machines { type ipv4_addr; }

chain divert_own {
  type route hook output priority mangle
  ip daddr @machines goto divert
}

chain divert_forwarded {
  type filter hook prerouting priority dstnat + 10
  iifname $wireguard ip saddr @machines ct mark set ct mark | $diverted
  ip daddr != @machines accept
  ct direction reply goto divert
  # The tunnel would give a stranger's request this machine's address.
  iifname @links goto divert
  iifname $bridge_link goto divert
  iifgroup $masqueraded goto divert
}

# An answer takes the way of its request.
chain divert {
  ct direction reply ct mark & $diverted != 0 \
    meta mark set meta mark | $diverted
  ct direction reply accept
  goto divert_request
}

# The peer's WireGuard takes no other source.
chain name_machine {
  type nat hook postrouting priority srcnat - 10
  oifname $wireguard ip daddr @machines snat to $machine
}

chain leave_encrypted {
  type filter hook postrouting priority filter
  ip daddr != @machines accept
  # Without its device or its route, such a packet would leave as clear text.
  meta mark & $diverted != 0 oifname != $wireguard drop
  # A socket takes its segment size from the route without the mark.
  oifname $wireguard tcp flags & syn != 0 tcp option maxseg size set rt mtu
}
)";

/// The ports that must work without the tunnel: its own, SSH, and those by
/// which agents learn their peers' keys. They have TLS.
std::string direct_ports(const node_layout& layout) {
  std::set<uint32_t> ports{22,   5050,        5051,           7050,
                           7051, layout.port, layout.port + 1};
  ports.insert(layout.machine.master_ports.begin(),
               layout.machine.master_ports.end());
  return fmt::format("{{ {} }}", fmt::join(ports, ", "));
}

std::string wireguard_script(const node_layout& layout) {
  if (!layout.encrypts || !layout.has_tunnel)
    return {};
  auto rule
    = fmt::format("meta l4proto {{ tcp, udp }} th dport != {0} th sport "
                  "!= {0} meta mark set meta mark | $diverted\n",
                  direct_ports(layout));
  return fmt::format("chain divert_request {{\n{}}}\n{}",
                     layout.tunnels_hosts ? rule : "", wireguard_chains);
}

} // namespace

std::string removal_script(const std::string& table) {
  return fmt::format("add table ip {0}\ndelete table ip {0}\n", table);
}

std::string table_script(const node_layout& layout) {
  std::string script;
  auto define = [&](const char* name, const auto& value) {
    script += fmt::format("define {} = {}\n", name, value);
  };
  define("range", layout.range.text());
  define("virtual", layout.virtual_range.text());
  define("own", layout.own.text());
  define("gateway", ipv4_text(layout.gateway()));
  define("end", ipv4_text(layout.tunnel_end()));
  define("machine", ipv4_text(layout.machine.address));
  define("port", layout.port);
  define("resolver", resolver_port);
  define("docker_resolver", ipv4_text(firewall::docker_resolver));
  define("tunnel", fmt::format("\"{}\"", tunnel_device));
  define("wireguard", fmt::format("\"{}\"", layout.wireguard_device()));
  define("bridge_link", fmt::format("\"{}\"", firewall::bridge_device));
  define("masqueraded", firewall::masqueraded_link_group);
  define("diverted", diverted_bit);
  define("marked", marked_bit);
  define("trusted", trusted_mark);
  // A set must not be empty, and no user has this id.
  define("users",
         "{ 4294967295, " + join_words(layout.machine.users, ", ") + " }");
  return fmt::format(
    "{}{}table ip {} {{{}{}{}{}{}}}\n", script, removal_script(layout.table()),
    layout.table(), table_sets, task_chains, host_chains,
    layout.has_tunnel ? tunnel_chains : "", wireguard_script(layout));
}

std::string pick_script(const std::string& table, size_t slots) {
  auto chain = fmt::format("ip {} pick_{}", table, slots);
  auto script = fmt::format("add chain {0}\nadd rule {0} dnat to ip daddr . "
                            "numgen random mod {1} map @slots\n",
                            chain, slots);
  for (const auto* protocol : {"tcp", "udp"})
    script += fmt::format("add rule {0} dnat ip to meta mark . ip daddr . {2} "
                          "dport . numgen random mod {1} map @{2}_slots\n",
                          chain, slots, protocol);
  return script;
}

} // namespace agora::network
