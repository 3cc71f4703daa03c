// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/network/machine_addresses.hpp"

#include "runtime/contract/balancer_keys.hpp"
#include "runtime/network/address_plan.hpp"

#include <arpa/inet.h>
#include <net/if.h>

#include <algorithm>
#include <array>
#include <ifaddrs.h>
#include <netdb.h>

namespace agora::network {

namespace {

/// Leaves out an address with a scope, which means nothing to other machines.
std::string numeric_text(const sockaddr* address) {
  std::array<char, NI_MAXHOST> text{};
  if (address == nullptr
      || ::getnameinfo(address, sizeof(sockaddr_in6), text.data(), text.size(),
                       nullptr, 0, NI_NUMERICHOST)
           != 0
      || address_bits(text.data()) == 0)
    return {};
  return text.data();
}

} // namespace

bool is_public_address(const std::string& address) {
  if (in6_addr bytes{}; ::inet_pton(AF_INET6, address.c_str(), &bytes) == 1)
    return bytes.s6_addr[0] >> 5 == 1;
  auto number = parse_ipv4(address);
  return number && is_public_ipv4(*number);
}

bool is_public_ipv4(uint32_t address) {
  static const auto closed = [] {
    std::vector<subnet> all;
    for (const auto* range :
         {"0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8",
          "169.254.0.0/16", "172.16.0.0/12", "192.168.0.0/16", "224.0.0.0/3"})
      all.push_back(parse_subnet(range).value_or(subnet{}));
    return all;
  }();
  return std::ranges::none_of(closed, [&](const subnet& range) {
    return range.contains(address);
  });
}

std::vector<link_address> link_addresses() {
  std::vector<link_address> found;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0)
    return {};
  for (const auto* one = all; one != nullptr; one = one->ifa_next)
    if (auto text = numeric_text(one->ifa_addr);
        !text.empty() && (one->ifa_flags & IFF_UP) != 0)
      found.push_back({one->ifa_name, text});
  ::freeifaddrs(all);
  return found;
}

std::vector<std::string> addresses_of(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* all = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &all) != 0)
    return {};
  std::vector<std::string> found;
  for (const auto* one = all; one != nullptr; one = one->ai_next)
    if (auto text = numeric_text(one->ai_addr); !text.empty())
      found.push_back(text);
  ::freeaddrinfo(all);
  return found;
}

} // namespace agora::network
