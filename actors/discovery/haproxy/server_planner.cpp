// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/haproxy/server_planner.hpp"

#include "runtime/base/text_file.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora::discovery {

void plan_servers(const std::string& backend_name, const backend& wanted,
                  live_servers& live, std::vector<std::string>& commands) {
  for (const auto& [name, where] : wanted.servers) {
    auto [entry, is_new] = live.try_emplace(name, live_server{where, false});
    auto& known = entry->second;
    if (known.is_enabled && known.where == where)
      continue;
    auto path = fmt::format("{}/{}", backend_name, name);
    if (is_new)
      commands.push_back(fmt::format("add server {} {} weight {}", path,
                                     where.endpoint(), where.weight));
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
    if (!known.is_enabled)
      commands.push_back(fmt::format("set server {} state ready", path));
    known = {where, true};
  }
  for (auto& [name, known] : live)
    if (!wanted.servers.contains(name)
        && std::exchange(known.is_enabled, false))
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
        && std::ranges::none_of(std::array{"New server registered",
                                           "IP changed", "no need to change",
                                           "port changed"},
                                is_harmless))
      return std::string{line};
  }
  return {};
}

} // namespace agora::discovery
