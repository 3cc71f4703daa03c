// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/tunnel_links.hpp"

#include "runtime/network/machine_network.hpp"
#include "runtime/network/network_programs.hpp"
#include "runtime/process/cgroup_files.hpp"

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

void remove_devices() {
  // wireguard-go ends with its device.
  for (const auto& word :
       split_words(read_small_file("/proc/thread-self/net/dev"), " :\n"))
    if (is_tunnel_device(word))
      static_cast<void>(run_command("ip link delete " + word));
}

/// @param action addconf or syncconf. Unlike setconf, both keep the sessions of
///        the peers that stay.
status load_wireguard_peers(const node_layout& layout, const char* action,
                            const std::vector<peer_node>& peers,
                            const std::filesystem::path& key_file) {
  auto config = fmt::format("[Interface]\nListenPort={}\nPrivateKey={}\n",
                            layout.port + 1, read_small_file(key_file));
  for (const auto& one : peers)
    if (is_token(one.public_key, "+/=", 44))
      config += fmt::format(
        "[Peer]\nPublicKey={}\nEndpoint={}:{}\nAllowedIPs={}/32\n",
        one.public_key, ipv4_text(one.address), layout.port + 1,
        ipv4_text(layout.tunnel_end(one)));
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
  auto err = load_wireguard_peers(layout, "syncconf", peers, key_file);
  return err ? err
             : run_command(
               "ip -batch -",
               fmt::format(
                 "link set {0} mtu {1} up\naddress replace {2}/32 dev {0}\n",
                 device, layout.mtu() + 50, ipv4_text(layout.tunnel_end())));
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
  if (auto err = layout.encrypts ? load_wireguard_peers(
                   layout, only_adds ? "addconf" : "syncconf",
                   only_adds ? changed : peers, key_file)
                                 : status{})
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

void remove_tunnel(const subnet& own) {
  if (has_signature(own.text()))
    remove_devices();
}

} // namespace agora::network
