// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/doctor/server_survey.hpp"

#include "runtime/contract/traffic_counts.hpp"
#include "runtime/messaging/address.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/doctor/scheduler_access.hpp"

#include <algorithm>

namespace agora::doctor {

namespace {

/// @param address HOST:PORT, with or without a scheme.
std::string host_in(std::string_view address) {
  auto parsed = parse_address(address.substr(address.rfind('/') + 1));
  return parsed ? parsed->host : std::string{address};
}

bool serves_requests(const json_value& balancer) {
  return balancer["connected"].is_true()
         && std::ranges::any_of(balancer["outputs"].items(),
                                [](const json_value& output) {
                                  return is_proxy_kind(output["kind"].text());
                                });
}

} // namespace

result<drill::server_hosts> find_servers(const tool_settings& tool,
                                         cluster_client& leader,
                                         const session::FrameworkList& all) {
  session::ToolRequest request;
  request.mutable_get_masters();
  auto answer = leader.ask(request);
  if (!answer)
    return answer.error();
  drill::server_hosts found;
  for (const auto& one : answer->masters().masters()) {
    found.voters += one.learner() ? 0 : 1;
    if (!one.learner() && one.connected())
      found.masters.push_back(host_in(one.address()));
  }
  for (const auto& one : all.frameworks()) {
    if (!has_apps(one) || one.has_lineage() || one.state() != "connected")
      continue;
    const auto& name = one.info().name();
    auto& hosts = found.schedulers[name];
    for (const auto& scheduler : one.schedulers())
      hosts.push_back(scheduler.host());
    auto endpoints = services_client{tool, one}.get("/agora/endpoints");
    if (!endpoints)
      return endpoints.error();
    for (const auto& balancer : (*endpoints)["balancers"].items())
      if (serves_requests(balancer))
        found.balancers[name].push_back(host_in(balancer["url"].text()));
  }
  return found;
}

} // namespace agora::doctor
