// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/site/site_applier.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/resources/role_name.hpp"
#include "tools/agora/commands/app/deployment_watch.hpp"
#include "tools/agora/commands/volume/volume_requests.hpp"

#include <algorithm>
#include <cstdio>

namespace agora {

namespace {

bool is_skipped(const site_plan& plan, const std::string& tenant) {
  return std::ranges::any_of(plan.skipped, [&](const auto& entry) {
    return is_within_role(tenant, entry.first);
  });
}

struct site_applier {
  site_plan& plan;
  site_cluster& cluster;
  /// The tenants whose `once` jobs have been started.
  std::set<std::string>& started;

  static status about(const site_object& object, const status& why) {
    return why ? fail(code_of(why), object.message(text_of(why))) : why;
  }

  status change_policies(bool deletions) const {
    for (const auto& edit : plan.of_masters)
      if (edit.object.kind == "policy"
          && edit.object.fields.is_null() == deletions)
        if (auto failed = cluster.change(edit))
          return about(edit.object, failed);
    return {};
  }

  /// Makes the `once` jobs that have not succeeded due. They are held while the
  /// apps are deployed, so that no app sees a job's earlier failure, and no job
  /// an app's earlier version.
  status request_jobs(const std::string& tenant, bool holds) const {
    auto jobs = plan.once_jobs.find(tenant);
    if (jobs == plan.once_jobs.end() || started.contains(tenant)
        || is_skipped(plan, tenant))
      return {};
    if (!holds)
      started.insert(tenant);
    auto request = site_request(tenant, {});
    request.set("once", to_json_array(jobs->second)).set("hold", holds);
    auto answer
      = cluster.scheduler(tenant).ask("POST", "/agora/job-site", request);
    return answer ? status{} : answer.error();
  }

  /// Waits for the deployment of a service or a tenant, if it has one.
  status await_object(const std::string& tenant, const std::string& id) const {
    auto lock = plan.locks.find({tenant, id});
    if (lock == plan.locks.end()
        || plan.deployments.erase({tenant, lock->second}) == 0)
      return {};
    std::fprintf(stderr, "waiting for %s%s, which the next changes need\n",
                 tenant.c_str(), id.c_str());
    auto api = cluster.scheduler(tenant);
    return await_success(api, cluster.tool, lock->second,
                         cluster.app.wait_timeout);
  }

  /// Does nothing within a tenant that is skipped.
  status send(const site_batch& batch) const {
    const auto& tenant = batch.edits.front().tenant;
    auto path = "/" + tenant;
    if (!is_skipped(plan, tenant))
      if (auto failed = await_object(service::parent_of(path).substr(1),
                                     path.substr(path.rfind('/'))))
        plan.skipped[tenant] = std::move(failed);
    if (is_skipped(plan, tenant))
      return {};
    // A deployment that the batch waits for may itself wait for the jobs.
    auto waits = std::ranges::any_of(batch.needs, [&](const std::string& id) {
      return plan.locks.contains({tenant, id});
    });
    if (const auto& kind = batch.edits.front().kind;
        kind != "job" && kind != "tenant")
      if (auto failed = request_jobs(tenant, !waits))
        return failed;
    for (const auto& id : batch.needs)
      if (auto failed = await_object(tenant, id))
        return failed;
    auto answer = cluster.post(tenant, plan.request_for(batch.edits), false);
    if (!answer)
      return answer.error();
    if (!answer->deployment.empty())
      record(batch.edits, *answer);
    return {};
  }

  void record(const site_edits& edits,
              const services_client::answer& answer) const {
    const auto& tenant = edits.front().tenant;
    for (const auto& old : answer.body["takesOver"].items()) {
      plan.deployments.erase({tenant, old.text()});
      for (auto& lock : plan.locks)
        if (lock.first.first == tenant && lock.second == old.text())
          lock.second = answer.deployment;
    }
    plan.deployments.emplace(tenant, answer.deployment);
    for (const auto& one : edits)
      if (one.kind != "rule")
        plan.locks[{tenant, one.id}] = answer.deployment;
  }

  /// The masters check each quota against all others: a parent must grow before
  /// its child, and shrink after it. So what they refuse is tried again, as
  /// long as another change succeeds.
  status change_shares() const {
    std::vector<std::function<status()>> steps;
    for (const auto& edit : plan.of_masters)
      if (edit.object.kind == "role")
        steps.emplace_back([this, &edit] {
          return about(edit.object, cluster.change(edit));
        });
    for (const auto& tenant : plan.tenants)
      steps.emplace_back([this, &tenant] {
        return about(tenant, send({site_edits{tenant}}));
      });
    for (;;) {
      auto tried = std::exchange(steps, {});
      status first;
      for (auto& step : tried) {
        auto failed = step();
        if (!failed)
          continue;
        if (code_of(failed) == errc::unreachable
            || code_of(failed) == errc::timeout)
          return failed;
        if (steps.empty())
          first = std::move(failed);
        steps.push_back(std::move(step));
      }
      if (steps.size() == tried.size())
        return first;
    }
  }
};

} // namespace

status carry_out(site_plan& plan, site_cluster& cluster) {
  std::set<std::string> started;
  const site_applier applier{plan, cluster, started};
  // A task needs its policy and its quota before it starts.
  if (auto failed = applier.change_policies(false))
    return failed;
  if (auto failed = applier.change_shares())
    return failed;
  for (const auto& edit : plan.of_masters)
    if (edit.object.kind == "volume")
      if (auto failed = change_named_volume(cluster.masters, edit.requests[0]))
        return site_applier::about(edit.object, failed);
  for (const auto& batch : plan.batches) {
    const auto& tenant = batch.edits.front().tenant;
    auto failed = applier.send(batch);
    if (failed && tenant.empty())
      return failed;
    if (failed)
      plan.skipped[tenant] = std::move(failed);
  }
  for (const auto& entry : plan.once_jobs)
    if (auto failed = applier.request_jobs(entry.first, false))
      return failed;
  return applier.change_policies(true);
}

result<uint32_t> send_release(site_plan& plan, site_cluster& cluster,
                              const std::string& tenant,
                              const site_batch& batch, json_value release) {
  std::set<std::string> started;
  const site_applier applier{plan, cluster, started};
  for (const auto& id : batch.needs)
    if (auto failed = applier.await_object(tenant, id))
      return failed;
  auto request = batch.edits.empty() ? site_request(tenant, {})
                                     : plan.request_for(batch.edits);
  auto answer
    = cluster.post(tenant, request.set("release", std::move(release)), false);
  if (!answer)
    return answer.error();
  if (!answer->deployment.empty())
    applier.record(batch.edits, *answer);
  return static_cast<uint32_t>(answer->body["release"].number());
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
