// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/pool.hpp"

#include "runtime/http/http_message.hpp"
#include "runtime/messaging/address.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <utility>

namespace agora::discovery {

std::string server::endpoint() const {
  return to_string(node_address{address, port});
}

void route::merge(route other) {
  settings = std::move(other.settings);
  ports.merge(other.ports);
  udp_ports.merge(other.udp_ports);
  public_ports.merge(other.public_ports);
  public_udp_ports.merge(other.public_udp_ports);
  loopback_ports.merge(other.loopback_ports);
  for (auto& match : other.matches)
    if (std::ranges::count(matches, match) == 0)
      matches.push_back(std::move(match));
}

void route_to_task(catalog::Instance& one, const std::string& address) {
  one.set_agent_address(one.address());
  one.set_address(address);
  *one.mutable_ports() = std::exchange(*one.mutable_task_ports(), {});
}

const std::string& agent_address_of(const catalog::Instance& one) {
  return one.has_task_address() ? one.agent_address() : one.address();
}

bool is_serving(const catalog::Instance& one) {
  return one.state() == catalog::Instance::READY
         || (one.state() == catalog::Instance::UNREACHABLE && one.was_ready());
}

bool has_answering_instance(const catalog::Service& service) {
  return std::ranges::any_of(service.instances(), [](const auto& one) {
    return is_serving(one) && !one.is_silent() && !one.is_displaced()
           && !one.address().empty();
  });
}

bool serves_by_weight(const catalog::Instance& one) {
  return one.needs_weight() && one.state() == catalog::Instance::STARTING;
}

bool is_routed(const catalog::Instance& one, bool has_alternative) {
  if (one.is_displaced() || (one.has_task_address() && one.address().empty()))
    return false;
  return one.is_silent()
           ? !has_alternative && one.state() == catalog::Instance::READY
           : is_serving(one);
}

bool is_framework_name(std::string_view name) {
  return is_token(name, "._-", 200);
}

std::string top_tenant(const std::string& tenant) {
  return tenant.substr(0, tenant.find('/'));
}

std::string tenant_token(const std::string& role) {
  return percent_encode(role);
}

std::string server_name(const std::string& instance_id) {
  return "i" + fingerprint(instance_id);
}

std::string fingerprint(std::string_view text) {
  // FNV-1a; std::hash may differ between builds.
  uint64_t hash = 0xcbf29ce484222325;
  for (auto c : text)
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  return fmt::format("{:016x}", hash);
}

uint64_t rank_of(const request_match& match) {
  constexpr uint64_t longest = 2'000;
  auto rank_of_text = [](match_kind kind, const std::string& text) {
    return kind == match_kind::exact ? 0 : longest - text.size();
  };
  return rank_of_text(match.host_kind, match.host) * (longest + 1)
         + rank_of_text(match.path_kind, match.path);
}

} // namespace agora::discovery
