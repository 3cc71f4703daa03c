// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/kernel/neighbour_table.hpp"

#include "actors/agent/network/kernel/socket_address.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <ifaddrs.h>

namespace agora::network {

neighbour_table read_neighbour_table(ipv4 address) {
  neighbour_table table{std::strtoull(
    read_small_file("/proc/sys/net/ipv4/neigh/default/gc_thresh3").c_str(),
    nullptr, 10)};
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0)
    return table;
  for (const auto* one = all; one != nullptr; one = one->ifa_next)
    if (one->ifa_addr != nullptr && one->ifa_addr->sa_family == AF_INET
        && address_in(one->ifa_addr) == address) {
      auto mask = address_in(one->ifa_netmask);
      table.segment
        = {address & mask, static_cast<uint32_t>(std::popcount(mask))};
    }
  ::freeifaddrs(all);
  return table;
}

std::optional<doctor::Firewall::Problem>
find_neighbour_problem(const neighbour_table& table,
                       const std::vector<peer_node>& peers, size_t tasks) {
  constexpr uint64_t smallest_advice = 8192;
  auto machines = std::ranges::count_if(peers, [&](const peer_node& one) {
    return table.segment.contains(one.address);
  });
  const uint64_t needed = machines + 2 * tasks;
  if (table.limit == 0 || needed * 10 < table.limit * 9)
    return std::nullopt;
  auto advice = std::max(std::bit_ceil(4 * needed), smallest_advice);
  doctor::Firewall::Problem problem;
  problem.set_text(fmt::format(
    "its kernel drops packets beyond {} neighbours, and its tasks and the "
    "other machines of its segment can need {}",
    table.limit, needed));
  problem.set_remedy(
    fmt::format("Run `sysctl -w net.ipv4.neigh.default.gc_thresh2={} "
                "net.ipv4.neigh.default.gc_thresh3={}` there, and keep both in "
                "/etc/sysctl.d.",
                advice / 2, advice));
  return problem;
}

} // namespace agora::network
