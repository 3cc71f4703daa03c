// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/master_objects.hpp"
#include "actors/projects/site/site_edits.hpp"
#include "runtime/contract/codes.hpp"

#include <functional>
#include <optional>
#include <set>

namespace agora {

/// What one scheduler holds.
struct scheduler_listing {
  std::string tenant;
  site_objects objects;
  /// The running deployments, by the ids of the services that they lock.
  std::map<std::string, std::string> locks;
};

/// How the planner asks a tenant's scheduler. No call changes anything.
struct scheduler_queries {
  std::function<result<scheduler_listing>(const std::string& tenant)> list;
  std::function<result<json_value>(const std::string& tenant,
                                   const json_value& request)>
    dry_run;
  std::function<result<site_objects>(const std::string& tenant)> list_jobs;
  /// Asks the masters.
  std::function<result<session::AgentList>()> list_agents = {};
  /// GET /agora/keys.
  std::function<result<json_value>(const std::string& tenant)> list_keys;
};

/// One request to the scheduler of its objects.
struct site_batch {
  site_edits edits;
  /// The services whose deployments must succeed first.
  std::set<std::string> needs = {};
};

/// By path: why the objects within a tenant were left out.
using skipped_tenants = std::map<std::string, status>;

/// The deployment of an object that the next changes need.
struct awaited_deployment {
  std::string tenant;
  std::string object;
  std::string id;
};

/// All that an apply does. It may be carried out only without `errors`.
struct site_plan {
  std::vector<master_edit> of_masters;
  /// Parents come first. Each is a request of its own, because the masters may
  /// refuse it, which would roll back all of its deployment.
  site_edits tenants;
  std::vector<site_batch> batches;
  /// By tenant: the service ports that no request may choose for an app,
  /// because another request names them.
  std::map<std::string, json_value> reserved_ports;
  /// Whether a policy gets other networks than the schedulers know of.
  bool changes_networks = false;
  /// By tenant and id: the deployment that a service's dependents wait for.
  std::map<std::pair<std::string, std::string>, std::string> locks;
  /// Those that still work on objects of the site, as (tenant, id).
  std::set<std::pair<std::string, std::string>> deployments;

  /// By tenant: the site's apps and pods, which --wait watches.
  std::map<std::string, std::set<std::string>> services;
  /// By tenant: its jobs with `once`, changed or not.
  std::map<std::string, std::set<std::string>> once_jobs;

  /// The tenants whose `once` jobs have been started.
  std::set<std::string> started_jobs;
  /// Set if carrying out the plan has stopped for it. Once it has succeeded,
  /// the same call goes on from there.
  std::optional<awaited_deployment> awaited;
  /// Each is an object_change with its `tenant`.
  json_array changes;
  /// The services that it deletes, with their volumes.
  json_array deletes;
  /// The room that changed services need, as {frameworkId, demands, samples}.
  json_array growth;
  size_t unchanged = 0;
  skipped_tenants skipped;
  std::vector<std::string> errors;
  std::vector<std::string> warnings;
  /// Those of `warnings` that schedulers have sent.
  std::vector<api_warning> api_warnings;

  /// A site_request with what its scheduler must know of the rest of the plan.
  json_value request_for(const site_edits& edits) const;
};

struct plan_options {
  bool prune = false;
  bool force = false;
  /// The tenants within which nothing is pruned.
  std::vector<std::string> incomplete = {};
  /// Without it, no job is pruned.
  bool covers_jobs = false;
  /// One request has all services, and one all jobs, as a release needs.
  bool is_whole = false;
};

/// Compares a site with the cluster, and has all that differs validated.
/// @param top The scheduler whose site it is.
/// Fails if `top` cannot be asked. Any other such scheduler is skipped.
result<site_plan> plan_site(site_objects wanted, const scheduler_listing& top,
                            const master_facts& masters,
                            const scheduler_queries& ask,
                            const plan_options& options);

} // namespace agora
