// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/tunnel_links.hpp"

#include "runtime/network/machine_network.hpp"
#include "runtime/network/network_programs.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <arpa/inet.h>
#include <net/if.h>

#include <algorithm>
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

void remove_devices() {
  // wireguard-go ends with its device.
  for (const auto& word :
       split_words(read_small_file("/proc/thread-self/net/dev"), " :\n"))
    if (is_tunnel_device(word))
      static_cast<void>(run_command("ip link delete " + word));
}

status set_up_wireguard(const node_layout& layout,
                        const std::vector<peer_node>& peers,
                        const std::filesystem::path& key_file) {
  auto device = layout.wireguard_device();
  if (::if_nametoindex(device.c_str()) == 0
      && run_command("ip link add " + device + " type wireguard"))
    if (auto err = run_command("wireguard-go " + device))
      return fail(code_of(err), "the kernel has no WireGuard; " + text_of(err));
  auto config = fmt::format("[Interface]\nListenPort={}\nPrivateKey={}\n",
                            layout.port + 1, read_small_file(key_file));
  auto links
    = fmt::format("link set {0} mtu {1} up\naddress replace {2}/32 dev {0}\n",
                  device, layout.mtu() + 50, ipv4_text(layout.tunnel_end()));
  for (const auto& one : peers) {
    auto end = ipv4_text(layout.tunnel_end(one));
    links += fmt::format("route replace {} dev {}\n", end, device);
    if (is_token(one.public_key, "+/=", 44))
      config += fmt::format(
        "[Peer]\nPublicKey={}\nEndpoint={}:{}\nAllowedIPs={}/32\n",
        one.public_key, ipv4_text(one.address), layout.port + 1, end);
  }
  for (auto wanted = subnets_of(peers); auto first : routes_through(device))
    if (!wanted.contains(first))
      links
        += fmt::format("route delete {} dev {}\n", ipv4_text(first), device);
  // Unlike setconf, syncconf keeps the sessions of the peers that stay.
  auto err = run_command("wg syncconf " + device + " /dev/stdin", config);
  return err ? err : run_command("ip -batch -", links);
}

void remove_former_peers(const node_layout& layout,
                         const std::vector<peer_node>& peers) {
  for (auto wanted = subnets_of(peers);
       auto first : routes_through(tunnel_device)) {
    if (wanted.contains(first))
      continue;
    // Each of the three may be gone already.
    static_cast<void>(run_command(
      "ip -force -batch -",
      fmt::format("route delete {1} dev {0}\nneighbour delete {2} dev {0}\n",
                  tunnel_device, subnet{first, layout.own.prefix}.text(),
                  ipv4_text(gateway_of(first)))));
    static_cast<void>(run_command(fmt::format("bridge fdb delete {} dev {}",
                                              mac_of(first), tunnel_device)));
  }
}

} // namespace

status set_up_tunnel(const node_layout& layout,
                     const std::vector<peer_node>& peers,
                     const std::filesystem::path& key_file) {
  std::string links;
  if (!has_signature(signature_of(layout))) {
    remove_devices();
    // With gbp, a packet's mark travels in its vxlan header.
    links = fmt::format("link add {0} address {1} type vxlan id 1 local {2} "
                        "dstport {3} nolearning gbp\nlink set {0} alias {4}\n",
                        tunnel_device, mac_of(layout.own.first),
                        ipv4_text(layout.tunnel_end()), layout.port,
                        signature_of(layout));
  }
  if (auto err
      = layout.encrypts ? set_up_wireguard(layout, peers, key_file) : status{})
    return err;
  remove_former_peers(layout, peers);
  links
    += fmt::format("link set {0} mtu {1} up\naddress replace {2}/32 dev {0}\n",
                   tunnel_device, layout.mtu(), ipv4_text(layout.gateway()));
  std::string forwarding;
  for (const auto& one : peers) {
    links
      += fmt::format("neighbour replace {1} lladdr {2} dev {0} nud "
                     "permanent\nroute replace {3} via {1} dev {0} onlink\n",
                     tunnel_device, ipv4_text(gateway_of(one.tasks.first)),
                     mac_of(one.tasks.first), one.tasks.text());
    forwarding
      += fmt::format("fdb replace {} dev {} dst {}\n", mac_of(one.tasks.first),
                     tunnel_device, ipv4_text(layout.tunnel_end(one)));
  }
  auto err = run_command("ip -batch -", links);
  return err ? err : run_command("bridge -batch -", forwarding);
}

bool has_tunnel_routes(const node_layout& layout,
                       const std::vector<peer_node>& peers) {
  auto wanted = subnets_of(peers);
  return std::ranges::includes(routes_through(tunnel_device), wanted)
         && (!layout.encrypts
             || std::ranges::includes(routes_through(layout.wireguard_device()),
                                      wanted));
}

void remove_tunnel(const subnet& own) {
  if (has_signature(own.text()))
    remove_devices();
}

} // namespace agora::network
