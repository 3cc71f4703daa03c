// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/host_rules.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/security/master_host.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>

namespace agora {

namespace {

/// One spelling for all that clients take for the same host.
std::string canonical_host(const std::string& host) {
  in6_addr address{};
  if (::inet_pton(AF_INET6, host.c_str(), &address) != 1)
    return ascii_lower(host.substr(0, host.find_last_not_of('.') + 1));
  std::array<char, INET6_ADDRSTRLEN> buffer{};
  const std::string text
    = ::inet_ntop(AF_INET6, &address, buffer.data(), buffer.size());
  return text.substr(IN6_IS_ADDR_V4MAPPED(&address) ? text.rfind(':') + 1 : 0);
}

bool matches_any_host(const std::string& host,
                      const std::vector<std::string>& patterns) {
  return std::ranges::any_of(patterns, [&](const std::string& given) {
    auto pattern = canonical_host(given);
    return pattern.starts_with("*.") ? host.ends_with(pattern.substr(1))
                                     : host == pattern;
  });
}

/// The names and addresses of the masters on other machines than a client's.
/// @param local The certificate's name of a master known to be on its machine.
std::set<std::string> hosts_of_remote_masters(const access_table& access,
                                              const std::string& address,
                                              const std::string& local) {
  // A machine is named by the address from which its master has connected.
  std::map<std::string, std::set<std::string>> machines_by_host;
  std::set<std::string> own{address};
  for (const auto& [key, record] : access.range(access_keys::tokens)) {
    const auto& holder = record.token().principal();
    if (holder.level() != session::Principal::MASTER)
      continue;
    auto machine = canonical_host(holder.address());
    machines_by_host[machine].insert(machine);
    for (const auto& host : holder.hosts())
      machines_by_host[canonical_host(host)].insert(machine);
    if (!local.empty() && holder.id() == local)
      own.insert(machine);
  }
  // An address of several machines is that of a balancer or a gateway.
  if (const auto& machines = machines_by_host[address]; machines.size() == 1)
    own.insert(*machines.begin());
  std::set<std::string> remote;
  for (const auto& [host, machines] : machines_by_host)
    if (!std::ranges::includes(own, machines))
      remote.insert(host);
  return remote;
}

} // namespace

std::vector<std::string>
permitted_hosts(const session::Principal& who, std::vector<std::string> wanted,
                const access_table& access,
                const std::vector<std::string>& patterns,
                const std::string& issuer) {
  auto address = canonical_host(who.address());
  auto of_masters
    = hosts_of_remote_masters(access, address, who.is_local() ? issuer : "");
  auto omitted = std::erase_if(wanted, [&](const std::string& given) {
    auto host = canonical_host(given);
    return host != address && host != "localhost" && host != "127.0.0.1"
           && (of_masters.contains(host)
               || (!patterns.empty() && !matches_any_host(host, patterns)));
  });
  if (omitted > 0 && wanted.empty())
    wanted.push_back(address);
  return wanted;
}

std::vector<std::string> without_relay_hosts(std::vector<std::string> wanted,
                                             const access_table& access,
                                             const std::string& agent_host) {
  // No master has the address "none", so they all count as remote.
  auto of_masters = hosts_of_remote_masters(
    access, agent_host.empty() ? "none" : canonical_host(agent_host), "");
  auto omitted = std::erase_if(wanted, [&](const std::string& given) {
    auto host = canonical_host(given);
    return of_masters.contains(host) && host != "localhost"
           && host != "127.0.0.1";
  });
  if (omitted > 0 && wanted.empty())
    wanted.emplace_back("localhost");
  return wanted;
}

const task_record* scheduler_task_of(const session::Principal& who,
                                     const cluster_state& state) {
  const auto* child = state.find_framework(framework_id{who.framework_id()});
  return child != nullptr && child->lineage
           ? state.find_task({id_of<framework_id>(child->lineage->parent_id()),
                              task_id{who.task_id()}})
           : nullptr;
}

std::vector<std::string>
without_reserved_hosts(const session::Principal& who,
                       std::vector<std::string> wanted,
                       const std::string& cluster_name) {
  auto omitted = std::erase_if(wanted, [&](const std::string& given) {
    auto host = canonical_host(given);
    return host == master_host || (!host.empty() && host == cluster_name);
  });
  if (omitted > 0 && wanted.empty())
    wanted.push_back(canonical_host(who.address()));
  return wanted;
}

} // namespace agora
