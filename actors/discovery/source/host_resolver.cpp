// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/source/host_resolver.hpp"

#include <array>
#include <netdb.h>

namespace agora::discovery {

namespace {

constexpr std::chrono::seconds address_lifetime{60};
constexpr std::chrono::seconds lookup_retry_pause{10};
constexpr size_t cached_hosts_limit = 100'000;

/// Prefers IPv4, which more programs listen on. Empty on failure.
std::string look_up(const std::string& host) {
  addrinfo hints{};
  addrinfo* found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0)
    return {};
  const auto* best = found;
  for (const auto* one = found; one != nullptr; one = one->ai_next)
    if (one->ai_family == AF_INET && best->ai_family != AF_INET)
      best = one;
  std::array<char, NI_MAXHOST> digits{};
  if (best != nullptr)
    ::getnameinfo(best->ai_addr, best->ai_addrlen, digits.data(), digits.size(),
                  nullptr, 0, NI_NUMERICHOST);
  ::freeaddrinfo(found);
  // Proxies take no IPv6 zone.
  return is_token(digits.data(), ".:", 64) ? digits.data() : "";
}

} // namespace

const std::string& host_resolver::address_of(const std::string& host,
                                             steady_time now) {
  if (cache_.size() >= cached_hosts_limit)
    cache_.clear();
  auto& known = cache_[host];
  if (known.expires_at <= now) {
    if (auto address = look_up(host); !address.empty())
      known.address = std::move(address);
    known.expires_at
      = now + (known.address.empty() ? lookup_retry_pause : address_lifetime);
  }
  if (known.address.empty() && !retry_at)
    retry_at = known.expires_at;
  return known.address;
}

void host_resolver::resolve(source_update& update) {
  auto resolve_all = [&](auto& holder) {
    for (auto& one : *holder.mutable_instances())
      one.set_address(address_of(one.host(), update.received));
  };
  if (update.snapshot)
    for (auto& service : *update.snapshot->mutable_services())
      resolve_all(service);
  for (auto& change : update.changes)
    resolve_all(change);
}

} // namespace agora::discovery
