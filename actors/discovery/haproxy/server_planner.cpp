// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/haproxy/server_planner.hpp"

#include "runtime/base/text_file.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora::discovery {

namespace {

constexpr std::string_view backup_suffix = "-backup";

// Two failed connections in a row take a server out, and only then is it
// checked often. A much longer interval overflows when HAProxy spreads the
// first checks, which then run all at once.
constexpr std::string_view check_arguments
  = "check inter 60s fastinter 250ms downinter 250ms rise 1 fall 1 "
    "observe layer4 error-limit 2 on-error mark-down";

} // namespace

std::map<std::string, server> servers_with_backup(const backend& one) {
  auto all = one.servers;
  auto first = std::ranges::find_if(all, [](const auto& entry) {
    return entry.second.is_checked && entry.second.weight > 0
           && !entry.second.is_canary;
  });
  if (first != all.end()) {
    auto& copy = all[first->first + std::string{backup_suffix}] = first->second;
    copy.is_checked = false;
  }
  return all;
}

std::string original_server(const std::string& name) {
  return name.substr(0, name.find(backup_suffix));
}

uint32_t take_server_id(const std::string& name, std::set<uint32_t>& used) {
  // HAProxy multiplies an id by 4,096 in 32 bits, so larger ones would alias.
  constexpr uint32_t largest = (1U << 20) - 1;
  auto id = static_cast<uint32_t>(std::stoull(fingerprint(name), nullptr, 16)
                                  % largest)
            + 1;
  while (!used.insert(id).second)
    ++id;
  return id;
}

std::string server_arguments(const std::string& name, const server& where,
                             uint32_t id, const backend_settings& settings) {
  return fmt::format("{} id {} weight {} {}{}", where.endpoint(), id,
                     where.weight, settings.is_grpc ? "proto h2 " : "",
                     name.ends_with(backup_suffix) ? "backup"
                     : where.is_checked            ? check_arguments
                                                   : "");
}

void plan_servers(const std::string& backend_name, const backend& wanted,
                  live_servers& live, std::vector<std::string>& commands) {
  auto servers = servers_with_backup(wanted);
  std::set<uint32_t> ids;
  for (const auto& entry : live)
    ids.insert(entry.second.id);
  for (const auto& [name, where] : servers) {
    auto [entry, is_new] = live.try_emplace(name, live_server{where, false});
    auto& known = entry->second;
    if (known.is_enabled && known.where == where)
      continue;
    auto path = fmt::format("{}/{}", backend_name, name);
    if (is_new) {
      known.id = take_server_id(name, ids);
      commands.push_back(fmt::format(
        "add server {} {}", path,
        server_arguments(name, where, known.id, wanted.routing.settings)));
    }
    if (known.where.endpoint() != where.endpoint())
      commands.push_back(fmt::format("set server {} addr {} port {}", path,
                                     where.address, where.port));
    if (known.where.weight != where.weight)
      commands.push_back(
        fmt::format("set server {} weight {}", path, where.weight));
    // An added server has no cookie until they are computed again.
    if (is_new && wanted.routing.settings.sticky
        && wanted.routing.settings.is_http)
      commands.push_back("enable dynamic-cookie backend " + backend_name);
    if (!known.is_enabled && where.is_checked)
      commands.push_back("enable health " + path);
    if (!known.is_enabled)
      commands.push_back(fmt::format("set server {} state ready", path));
    known = {where, true, known.id, known.counted};
  }
  for (auto& [name, known] : live)
    if (!servers.contains(name) && std::exchange(known.is_enabled, false))
      commands.push_back(
        fmt::format("set server {}/{} state maint", backend_name, name));
}

std::string first_error(std::string_view answer) {
  while (!answer.empty()) {
    auto line = take_line(answer);
    auto is_harmless = [&](std::string_view start) {
      return line.starts_with(start);
    };
    if (!line.empty()
        && std::ranges::none_of(
          std::array{"New server registered", "IP changed", "no need to change",
                     "port changed", "Health checks are not configured"},
          is_harmless))
      return std::string{line};
  }
  return {};
}

} // namespace agora::discovery
