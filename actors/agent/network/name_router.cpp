// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/name_router.hpp"

#include "runtime/network/network_names.hpp"

#include <algorithm>

namespace agora::network {

namespace {

/// Whether no other server can know the name. Asking one would leak it, and
/// servers such as MySQL wait for the reverse lookup of each client.
bool is_cluster_name(const network_view& view, const std::string& name) {
  constexpr std::string_view reverse_suffix = ".in-addr.arpa";
  if (name.ends_with(reverse_suffix)) {
    auto reversed
      = parse_ipv4(name.substr(0, name.size() - reverse_suffix.size()));
    return reversed
           && address_plan{*view.settings()}.range().contains(
             __builtin_bswap32(*reversed));
  }
  return name.ends_with(full_name_suffix) || name.ends_with(vip_suffix);
}

} // namespace

dns_route route_name(const rule_inputs& inputs, const name_servers& servers,
                     ipv4 client, const std::string& name) {
  using kind = dns_route::kind;
  auto member = inputs.members.find(client);
  if (member == inputs.members.end() || !inputs.view.settings())
    return {kind::refuse};
  if (auto found
      = inputs.view.resolve(identity_of(member->second.identity()), name)) {
    dns_route route{found->empty() ? kind::no_such_name : kind::answer};
    std::ranges::transform(*found, std::back_inserter(route.addresses),
                           ipv4_text);
    return route;
  }
  // A forwarded question could carry data out.
  if (member->second.is_internal() || is_cluster_name(inputs.view, name))
    return {kind::no_such_name};
  dns_route route{kind::forward};
  if (name.ends_with(".mesos"))
    route.servers = servers.mesos;
  // The host's servers may know where `.mesos` is.
  std::ranges::copy(servers.host, std::back_inserter(route.servers));
  return route;
}

} // namespace agora::network
