// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/port_scan.hpp"

#include <algorithm>
#include <map>
#include <thread>
#include <utility>

namespace agora {

namespace {

/// A walk through /proc can miss a process that exits or changes its parent
/// meanwhile. So a socket is foreign only if a second scan says so too.
constexpr std::chrono::milliseconds second_scan_delay{100};

using sockets_by_port = std::map<transport_port, std::vector<host_socket>>;

bool gets_requests(const std::string& address, const std::string& ip) {
  return address == ip || address == "0.0.0.0" || address == "::"
         || address == "127.0.0.1" || address == "::1";
}

bool is_on_ipv6(const host_socket& socket) {
  return socket.address.find(':') != std::string::npos;
}

void find_foreign_socket(port_claim& claim, sockets_by_port& sockets) {
  auto known = std::exchange(claim.own_sockets, {});
  std::set<uint64_t> unknown;
  for (const auto& port : claim.ports)
    for (const auto& socket : sockets[port])
      (known.contains(socket.inode) ? claim.own_sockets : unknown)
        .insert(socket.inode);
  claim.foreign.reset();
  auto outside = sockets_outside(claim.shims, std::move(unknown));
  if (!outside)
    return;
  for (const auto& port : claim.ports)
    for (const auto& socket : sockets[port])
      if (outside->contains(socket.inode))
        claim.foreign = socket;
      else
        claim.own_sockets.insert(socket.inode);
}

status scan_ports_once(std::vector<port_claim>& claims, const std::string& ip,
                       socket_selection which) {
  std::set<transport_port> ports;
  for (const auto& claim : claims)
    ports.insert(claim.ports.begin(), claim.ports.end());
  auto listed = list_sockets(ports, which);
  if (!listed)
    return listed.error();
  sockets_by_port sockets;
  for (const auto& socket : *listed)
    if (gets_requests(socket.address, ip))
      sockets[socket.port].push_back(socket);
  // Beside an IPv4 socket, an IPv6 one gets no request to an IPv4 address.
  if (ip.find(':') == std::string::npos)
    for (auto& entry : sockets)
      if (!std::ranges::all_of(entry.second, is_on_ipv6))
        std::erase_if(entry.second, is_on_ipv6);
  for (auto& claim : claims)
    find_foreign_socket(claim, sockets);
  return {};
}

uint64_t foreign_inode(const port_claim& claim) {
  return claim.foreign ? claim.foreign->inode : 0;
}

} // namespace

result<std::vector<port_claim>> scan_ports(std::vector<port_claim> claims,
                                           const std::string& ip,
                                           socket_selection which) {
  if (auto err = scan_ports_once(claims, ip, which))
    return err;
  if (std::ranges::none_of(claims, [](const port_claim& claim) {
        return claim.foreign && !claim.shims.empty();
      }))
    return claims;
  auto first = claims;
  std::this_thread::sleep_for(second_scan_delay);
  if (auto err = scan_ports_once(claims, ip, which))
    return err;
  for (size_t i = 0; i < claims.size(); ++i)
    if (foreign_inode(claims[i]) != foreign_inode(first[i]))
      claims[i].foreign.reset();
  return claims;
}

} // namespace agora
