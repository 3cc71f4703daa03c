// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/site/site_cluster.hpp"

#include "actors/projects/site/site_applier.hpp"
#include "runtime/security/client_credentials.hpp"
#include "tools/agora/commands/app/deployment_watch.hpp"

#include <cstdio>

namespace agora {

site_cluster::site_cluster(tool_settings settings, const app_settings& flags)
  : tool(std::move(settings)), app(flags) {
  ask = std::bind_front(&cluster_client::ask, &masters);
  scheduler_of = [this](const std::string& tenant) {
    return api_of(client_of(tenant));
  };
  pause_for_startup = std::bind_front(&site_cluster::await_agents, this);
  await_deployment = [this](const awaited_deployment& awaited) {
    std::fprintf(stderr, "waiting for %s%s, which the next changes need\n",
                 awaited.tenant.c_str(), awaited.object.c_str());
    auto api = scheduler(awaited.tenant);
    return await_success(api, tool, awaited.id, app.wait_timeout);
  };
  is_secure = uses_tls();
  change_query
    = "&force=" + to_json(app.force) + "&stopped=" + to_json(app.stopped);
  apps_query = app.release_query();
}

std::shared_ptr<services_client>
site_cluster::client_of(const std::string& tenant) const {
  auto now = std::chrono::steady_clock::now();
  if (last_used_.tenant != tenant || now >= last_used_.expires) {
    auto settings = tool;
    settings.tenant = tenant;
    last_used_
      = {tenant,
         std::make_shared<services_client>(std::move(settings), app.services),
         now + std::chrono::seconds{1}};
    last_used_.client->repeat_changes();
    last_used_.client->share_session(masters);
  }
  return last_used_.client;
}

bool site_cluster::await_agents() {
  constexpr std::chrono::milliseconds pause{100};
  if (paused_ >= tool.timeout)
    return false;
  if (paused_.count() == 0)
    std::fputs("waiting for an agent to be ready\n", stderr);
  paused_ += pause;
  sleep(pause);
  return true;
}

status await_site(const site_plan& plan, const site_cluster& cluster) {
  auto deadline = std::chrono::steady_clock::now() + cluster.app.wait_timeout;
  auto await = [&](const std::string& tenant, auto wait) -> status {
    if (is_skipped(plan, tenant))
      return {};
    auto api = cluster.scheduler(tenant);
    auto failed = wait(api);
    return !failed || tenant.empty()
             ? failed
             : fail(code_of(failed),
                    "tenant " + tenant + ": " + text_of(failed));
  };
  for (const auto& entry : plan.deployments)
    if (auto failed = await(entry.first, [&](services_client& api) {
          json_value last;
          return follow_deployment(api, cluster.tool, entry.second, deadline,
                                   last);
        }))
      return failed;
  // An app that has not changed may be crashing since the last apply.
  for (const auto& entry : plan.services)
    if (auto failed = await(entry.first, [&](services_client& api) {
          auto its = cluster.tool;
          its.tenant = entry.first;
          return await_health(api, its, entry.second, deadline);
        }))
      return failed;
  for (const auto& entry : plan.once_jobs)
    for (const auto& id : entry.second)
      if (auto failed = await(entry.first, [&](services_client& api) {
            return await_job(api, cluster.tool, id, deadline);
          }))
        return failed;
  return {};
}

} // namespace agora
