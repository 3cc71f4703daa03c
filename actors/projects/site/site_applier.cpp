// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/site/site_applier.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>

namespace agora {

namespace {

struct site_applier {
  site_plan& plan;
  const site_access& cluster;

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
    if (jobs == plan.once_jobs.end() || plan.started_jobs.contains(tenant)
        || is_skipped(plan, tenant))
      return {};
    if (!holds)
      plan.started_jobs.insert(tenant);
    auto request = site_request(tenant, {});
    request.set("once", to_json_array(jobs->second)).set("hold", holds);
    return cluster.scheduler_of(tenant).change(
      {"POST", "/agora/job-site", request});
  }

  /// Waits for the deployment of a service or a tenant, if it has one.
  status await_object(const std::string& tenant, const std::string& id) const {
    auto lock = plan.locks.find({tenant, id});
    if (lock == plan.locks.end()
        || plan.deployments.erase({tenant, lock->second}) == 0)
      return {};
    awaited_deployment awaited{tenant, id, lock->second};
    if (cluster.await_deployment)
      return cluster.await_deployment(awaited);
    plan.awaited = std::move(awaited);
    return fail(errc::timeout, "the deployment of " + id + " is still running");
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

  void record(const site_edits& edits, const scheduler_answer& answer) const {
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

bool is_skipped(const site_plan& plan, const std::string& tenant) {
  return std::ranges::any_of(plan.skipped, [&](const auto& entry) {
    return is_within_role(tenant, entry.first);
  });
}

status carry_out(site_plan& plan, const site_access& cluster) {
  const site_applier applier{plan, cluster};
  // A task needs its policy and its quota before it starts.
  if (auto failed = applier.change_policies(false))
    return failed;
  if (auto failed = applier.change_shares())
    return failed;
  for (const auto& edit : plan.of_masters)
    if (edit.object.kind == "volume")
      if (auto failed = cluster.change_volume(edit.requests[0]))
        return site_applier::about(edit.object, failed);
  for (; !plan.batches.empty(); plan.batches.erase(plan.batches.begin())) {
    const auto& batch = plan.batches.front();
    const auto& tenant = batch.edits.front().tenant;
    auto failed = applier.send(batch);
    if (failed && (tenant.empty() || plan.awaited))
      return failed;
    if (failed)
      plan.skipped[tenant] = std::move(failed);
  }
  for (const auto& entry : plan.once_jobs)
    if (auto failed = applier.request_jobs(entry.first, false))
      return failed;
  return applier.change_policies(true);
}

result<uint32_t> send_release(site_plan& plan, const site_access& cluster,
                              const std::string& tenant,
                              const site_batch& batch, json_value release) {
  const site_applier applier{plan, cluster};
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

} // namespace agora
