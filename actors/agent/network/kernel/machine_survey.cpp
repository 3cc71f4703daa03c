// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/kernel/machine_survey.hpp"

#include "actors/agent/network/kernel/socket_address.hpp"
#include "runtime/network/machine_network.hpp"
#include "runtime/network/network_programs.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/process/user_lookup.hpp"
#include "runtime/security/private_file.hpp"

#include <net/if.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <ifaddrs.h>
#include <netdb.h>

namespace agora::network {

namespace {

/// A larger MTU often holds only within one rack, so it must be asked for.
constexpr uint32_t ethernet_mtu = 1500;

/// 0 if it has no IPv4 address.
ipv4 look_up_host(const std::string& host) {
  addrinfo hints{};
  hints.ai_family = AF_INET;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0)
    return 0;
  auto address = address_in(found->ai_addr);
  ::freeaddrinfo(found);
  return address;
}

/// That of the interface with the address; 0 if there is none.
uint32_t interface_mtu(ipv4 address) {
  if (address >> 24 == IN_LOOPBACKNET)
    return ethernet_mtu;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0)
    return 0;
  ifreq request{};
  for (const auto* one = all; one != nullptr; one = one->ifa_next)
    if (one->ifa_addr != nullptr && one->ifa_addr->sa_family == AF_INET
        && address_in(one->ifa_addr) == address)
      std::string_view{one->ifa_name}.copy(request.ifr_name, IFNAMSIZ - 1);
  ::freeifaddrs(all);
  const unique_fd any{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  return ::ioctl(any.get(), SIOCGIFMTU, &request) == 0 ? request.ifr_mtu : 0;
}

result<std::string> wireguard_public_key(const std::filesystem::path& file) {
  if (read_small_file(file).empty()) {
    auto key = run_program({"wg", "genkey"});
    if (auto err = key ? write_private_file(file, *key) : key.error())
      return err;
  }
  return run_program({"wg", "pubkey"}, read_small_file(file));
}

/// Fills in the facts, and returns the obstacle.
std::string find_facts(const agent_network_settings& own,
                       const cluster::NetworkSettings& settings,
                       std::string route, machine_facts& facts) {
  if (facts.address == 0) {
    auto address = look_up_host(own.address);
    auto mtu = interface_mtu(address);
    if (mtu == 0)
      return quoted_excerpt(own.address)
             + " is no IPv4 address of its machine: set --network-address";
    facts.address = address;
    facts.path_mtu = own.mtu != 0 ? own.mtu : std::min(mtu, ethernet_mtu);
  }
  facts.master_ports = own.master_ports;
  facts.users.clear();
  for (const auto& name : own.users)
    if (auto user = look_up_user(name))
      facts.users.push_back(std::to_string(user->uid));
  // The key also tells the leader that encryption can be switched on. Peers
  // need it whatever else is missing.
  status no_key;
  if (facts.public_key.empty()) {
    if (auto key = wireguard_public_key(own.key_file()))
      facts.public_key = key->substr(0, key->find('\n'));
    else
      no_key = key.error();
  }
  if (auto missing = missing_for_network(own.cni.plugins, settings.encrypt());
      !missing.empty())
    return missing;
  if (!unique_fd{::socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMP)}
      && errno == EPERM)
    return "it cannot ping its peers to find dead ones: give it CAP_NET_RAW";
  if (no_key && settings.encrypt())
    return text_of(no_key);
  auto range = address_plan{settings}.range();
  if (auto bridge = parse_subnet(own.cni.bridge_subnet);
      bridge && bridge->overlaps(range))
    route = bridge->text() + " of --bridge-subnet";
  for (const auto& server : host_name_servers())
    if (range.contains(
          parse_ipv4(server.substr(0, server.rfind(':'))).value_or(0)))
      route = "to the name server " + server;
  if (route.empty())
    return {};
  return fmt::format("the range {} overlaps its route {}: choose another with "
                     "`agora network enable --range`",
                     range.text(), route);
}

} // namespace

machine_facts survey_machine(const agent_network_settings& own,
                             const cluster::NetworkSettings& settings,
                             const std::string& route, machine_facts known) {
  known.obstacle = own.obstacle.empty()
                     ? find_facts(own, settings, route, known)
                     : own.obstacle;
  return known;
}

std::vector<std::string>
mesos_name_servers(const cluster::NetworkSettings& settings) {
  std::vector<std::string> all;
  for (const auto& server : settings.mesos_dns())
    if (auto colon = server.rfind(':'); colon != std::string::npos)
      if (auto address = look_up_host(server.substr(0, colon)); address != 0)
        all.push_back(ipv4_text(address) + server.substr(colon));
  return all;
}

} // namespace agora::network
