// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/network/machine_network.hpp"

#include "runtime/base/words.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <arpa/inet.h>

#include <bit>
#include <fstream>
#include <sstream>

namespace agora::network {

std::string missing_for_network(const std::string& cni_plugin_dirs,
                                bool encrypt) {
  std::vector<std::string> programs;
  std::vector<std::string> packages;
  if (find_host_program("bandwidth", cni_plugin_dirs).empty()) {
    programs = {"the CNI plugin bandwidth"};
    packages = {"containernetworking-plugins"};
  }
  auto need = [&](const char* program, const char* package) {
    if (find_host_program(program).empty()) {
      programs.emplace_back(program);
      packages.emplace_back(package);
    }
  };
  need("nft", "nftables");
  need("ip", "iproute2");
  need("conntrack", "conntrack");
  if (encrypt)
    need("wg", "wireguard-tools");
  if (programs.empty())
    return {};
  return "cannot find " + join_words(programs, ", ") + ": apt install "
         + join_words(packages);
}

bool is_tunnel_device(std::string_view name) {
  return name == "agora-vx" || name.starts_with("agora-wg");
}

std::string overlapping_route(const subnet& range) {
  std::ifstream routes{"/proc/thread-self/net/route"};
  return overlapping_route(range, routes);
}

std::string overlapping_route(const subnet& range, std::istream& routes) {
  for (std::string line; std::getline(routes, line);) {
    std::istringstream fields{line};
    std::string device;
    std::string unused;
    uint32_t first = 0;
    uint32_t gateway = 0;
    uint32_t mask = 0;
    if (!(fields >> device >> std::hex >> first >> gateway >> unused >> unused
          >> unused >> unused >> mask))
      continue;
    const subnet route{ntohl(first),
                       static_cast<uint32_t>(std::popcount(mask))};
    auto is_own = is_tunnel_device(device)
                  || (route.prefix == 32 && device.starts_with("veth"));
    // The default route of a VPN or PPP link, or its two halves, has no
    // gateway.
    auto is_wider
      = route.prefix <= 1 || (gateway != 0 && route.prefix < range.prefix);
    if (!is_own && !is_wider && route.overlaps(range))
      return route.text() + " on " + device;
  }
  return {};
}

std::vector<std::string> host_name_servers() {
  std::vector<std::string> all;
  for (const auto& line :
       split_words(read_small_file("/etc/resolv.conf"), "\n"))
    if (auto words = split_words(line);
        words.size() > 1 && words[0] == "nameserver")
      all.push_back((parse_ipv4(words[1]) ? words[1] : "[" + words[1] + "]")
                    + ":53");
  return all;
}

} // namespace agora::network
