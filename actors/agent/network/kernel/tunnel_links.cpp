// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/kernel/tunnel_links.hpp"

#include "actors/agent/network/kernel/socket_address.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/network/machine_network.hpp"
#include "runtime/network/network_programs.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/unique_fd.hpp"

#include <arpa/inet.h>
#include <net/if.h>

#include <algorithm>
#include <map>
#include <set>

namespace agora::network {

namespace {

/// It follows from the subnet, so the tunnel needs no ARP and no flooding.
std::string mac_of(ipv4 first) {
  return fmt::format("02:a9:{:02x}:{:02x}:{:02x}:{:02x}", first >> 24,
                     (first >> 16) & 0xff, (first >> 8) & 0xff, first & 0xff);
}

/// The first address of each route through the device.
std::set<ipv4> routes_through(const std::string& device) {
  std::set<ipv4> all;
  for (const auto& line :
       split_words(read_small_file("/proc/thread-self/net/route"), "\n"))
    if (line.starts_with(device + "\t"))
      all.insert(
        ntohl(std::strtoul(line.c_str() + device.size(), nullptr, 16)));
  return all;
}

std::set<ipv4> subnets_of(const std::vector<peer_node>& peers) {
  std::set<ipv4> all;
  for (const auto& one : peers)
    all.insert(one.tasks.first);
  return all;
}

/// What a device cannot change. It is stored as the device's alias.
std::string signature_of(const node_layout& layout) {
  return fmt::format("{},{},{},", layout.own.text(),
                     ipv4_text(layout.tunnel_end()), layout.port);
}

bool has_signature(const std::string& beginning) {
  return ::if_nametoindex(tunnel_device) != 0
         && join_words(
              output_lines(fmt::format("ip link show {}", tunnel_device)))
                .find("alias " + beginning)
              != std::string::npos;
}

/// @param kept WireGuard keeps its sessions only with its device.
void remove_devices(const std::set<std::string>& kept = {}) {
  // wireguard-go ends with its device.
  for (const auto& word :
       split_words(read_small_file("/proc/thread-self/net/dev"), " :\n"))
    if (is_tunnel_device(word) && !kept.contains(word)) {
      static_cast<void>(run_command("ip link delete " + word));
      if (word != tunnel_device)
        static_cast<void>(run_command(
          fmt::format("ip rule delete table {}", wireguard_route_table)));
    }
}

/// @param action addconf or syncconf. Unlike setconf, both keep the sessions of
///        the peers that stay.
status load_wireguard_peers(const node_layout& layout, const char* action,
                            std::vector<peer_node> peers,
                            const std::filesystem::path& key_file) {
  // A machine that was set up again has two agents until the first is gone. Its
  // address belongs to the last peer that names it, so that must be the newest.
  std::ranges::sort(peers, {}, [](const peer_node& peer) {
    return std::pair{peer.agent_id.size(), std::string_view{peer.agent_id}};
  });
  // Without traffic, only keepalives bring a handshake about.
  auto keepalive_seconds = layout.tries_wireguard ? 25 : 0;
  auto config = fmt::format("[Interface]\nListenPort={}\nPrivateKey={}\n",
                            layout.port + 1, read_small_file(key_file));
  for (const auto& one : peers)
    if (is_token(one.public_key, "+/=", 44))
      config += fmt::format(
        "[Peer]\nPublicKey={0}\nEndpoint={1}:{2}\nAllowedIPs={1}/32,{3}/32\n"
        "PersistentKeepalive={4}\n",
        one.public_key, ipv4_text(one.address), layout.port + 1,
        ipv4_text(one.tasks.first), keepalive_seconds);
  return run_command(
    fmt::format("wg {} {} /dev/stdin", action, layout.wireguard_device()),
    config);
}

status set_up_wireguard(const node_layout& layout,
                        const std::vector<peer_node>& peers,
                        const std::filesystem::path& key_file) {
  auto device = layout.wireguard_device();
  if (::if_nametoindex(device.c_str()) == 0
      && run_command("ip link add " + device + " type wireguard"))
    if (auto err = run_command("wireguard-go " + device))
      return fail(code_of(err), "the kernel has no WireGuard; " + text_of(err));
  if (auto err = load_wireguard_peers(layout, "syncconf", peers, key_file))
    return err;
  // A strict filter would refuse a peer's own address on this device.
  write_small_file("/proc/sys/net/ipv4/conf/" + device + "/rp_filter", "2");
  // A kernel without such rules has one table, whose default route must stay.
  if (output_lines(fmt::format("ip rule list table {}", wireguard_route_table))
        .empty())
    if (auto err = run_command(
          fmt::format("ip rule add priority {0} fwmark {1}/{1} table {0}",
                      wireguard_route_table, diverted_bit)))
      return err;
  return run_command(
    "ip -batch -",
    fmt::format("link set {0} mtu {1} up\naddress replace {2}/32 dev {0}\n"
                "route replace default dev {0} table {3}\n",
                device, layout.machine.path_mtu - wireguard_overhead,
                ipv4_text(layout.own.first), wireguard_route_table));
}

/// A trial that fails must not stop the traffic, which does not use it yet. The
/// doctor names the machine, since its handshakes are missing.
status unless_trial(const node_layout& layout, status err) {
  if (!err || layout.encrypts)
    return err;
  logfmt::warn("encryption not possible reason={}", text_of(err));
  return {};
}

/// @param former Their subnets.
void remove_peers(const node_layout& layout, const std::set<ipv4>& former) {
  std::string links;
  std::string forwarding;
  for (auto first : former) {
    links += fmt::format(
      "route delete {1} dev {0}\nneighbour delete {2} dev {0}\n", tunnel_device,
      subnet{first, layout.own.prefix}.text(), ipv4_text(gateway_of(first)));
    if (layout.encrypts)
      links += fmt::format("route delete {} dev {}\n", ipv4_text(first),
                           layout.wireguard_device());
    forwarding
      += fmt::format("fdb delete {} dev {}\n", mac_of(first), tunnel_device);
  }
  if (former.empty())
    return;
  // Each entry may be gone already.
  static_cast<void>(run_command("ip -force -batch -", links));
  static_cast<void>(run_command("bridge -force -batch -", forwarding));
}

/// @param links Commands of ip that come first.
status add_peers(const node_layout& layout, const std::vector<peer_node>& peers,
                 std::string links = {}) {
  std::string forwarding;
  for (const auto& one : peers) {
    auto end = ipv4_text(layout.tunnel_end(one));
    if (layout.encrypts)
      links += fmt::format("route replace {} dev {}\n", end,
                           layout.wireguard_device());
    links
      += fmt::format("neighbour replace {1} lladdr {2} dev {0} nud "
                     "permanent\nroute replace {3} via {1} dev {0} onlink\n",
                     tunnel_device, ipv4_text(gateway_of(one.tasks.first)),
                     mac_of(one.tasks.first), one.tasks.text());
    forwarding += fmt::format("fdb replace {} dev {} dst {}\n",
                              mac_of(one.tasks.first), tunnel_device, end);
  }
  auto err = run_command("ip -batch -", links);
  return err ? err : run_command("bridge -batch -", forwarding);
}

} // namespace

status set_up_tunnel(const node_layout& layout,
                     const std::vector<peer_node>& peers,
                     const std::filesystem::path& key_file) {
  std::string links;
  std::set<std::string> kept;
  if (layout.has_wireguard())
    kept.insert(layout.wireguard_device());
  if (has_signature(signature_of(layout))) {
    kept.insert(tunnel_device);
  } else {
    // With gbp, a packet's mark travels in its vxlan header.
    links = fmt::format("link add {0} address {1} type vxlan id 1 local {2} "
                        "dstport {3} nolearning gbp\nlink set {0} alias {4}\n",
                        tunnel_device, mac_of(layout.own.first),
                        ipv4_text(layout.tunnel_end()), layout.port,
                        signature_of(layout));
  }
  remove_devices(kept);
  if (layout.has_wireguard())
    if (auto err
        = unless_trial(layout, set_up_wireguard(layout, peers, key_file)))
      return err;
  auto former = routes_through(tunnel_device);
  if (layout.encrypts)
    former.merge(routes_through(layout.wireguard_device()));
  for (const auto& one : peers)
    former.erase(one.tasks.first);
  remove_peers(layout, former);
  links
    += fmt::format("link set {0} mtu {1} up\naddress replace {2}/32 dev {0}\n",
                   tunnel_device, layout.mtu(), ipv4_text(layout.gateway()));
  return add_peers(layout, peers, std::move(links));
}

status change_peers(const node_layout& layout,
                    const std::vector<peer_node>& before,
                    const std::vector<peer_node>& peers,
                    const std::filesystem::path& key_file) {
  std::map<ipv4, const peer_node*> known;
  for (const auto& one : before)
    known[one.tasks.first] = &one;
  auto former = subnets_of(before);
  std::vector<peer_node> changed;
  for (const auto& one : peers)
    if (former.erase(one.tasks.first) == 0 || *known[one.tasks.first] != one)
      changed.push_back(one);
  // Only syncconf removes keys. A former peer's key may be another's now.
  auto only_adds = before.size() + changed.size() == peers.size();
  if (layout.has_wireguard())
    if (auto err = unless_trial(
          layout,
          load_wireguard_peers(layout, only_adds ? "addconf" : "syncconf",
                               only_adds ? changed : peers, key_file)))
      return err;
  remove_peers(layout, former);
  return changed.empty() ? status{} : add_peers(layout, changed);
}

bool has_tunnel_routes(const node_layout& layout,
                       const std::vector<peer_node>& peers) {
  auto wanted = subnets_of(peers);
  return std::ranges::includes(routes_through(tunnel_device), wanted)
         && (!layout.encrypts
             || std::ranges::includes(routes_through(layout.wireguard_device()),
                                      wanted));
}

bool has_diversion(const node_layout& layout, const peer_node& peer) {
  // Connecting sends nothing, and binds the socket to its route's address.
  const unique_fd probe{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  const socket_address to{peer.address, 9};
  sockaddr own{};
  socklen_t size = sizeof own;
  return ::setsockopt(probe.get(), SOL_SOCKET, SO_MARK, &diverted_bit,
                      sizeof diverted_bit)
           != 0
         || (::connect(probe.get(), to.get(), to.size()) == 0
             && ::getsockname(probe.get(), &own, &size) == 0
             && address_in(&own) == layout.own.first);
}

std::set<std::string> list_handshakes(const node_layout& layout) {
  std::set<std::string> keys;
  // Each line has a key and a time, which is 0 for never.
  for (const auto& line : output_lines(fmt::format(
         "wg show {} latest-handshakes", layout.wireguard_device())))
    if (auto words = split_words(line, " \t");
        words.size() == 2 && words[1] != "0")
      keys.insert(words[0]);
  return keys;
}

void remove_tunnel(const subnet& own) {
  if (has_signature(own.text()))
    remove_devices();
}

} // namespace agora::network
