// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/translation/compose_translation.hpp"
#include "actors/projects/planner/event_writer.hpp"
#include "actors/projects/planner/temporary_job.hpp"
#include "actors/projects/requests/procedure.hpp"
#include "actors/projects/site/site_access.hpp"

namespace agora::compose {

/// The project's own volumes among those that a service mounts.
inline constexpr const char* volumes_label = "compose.volumes";

/// The ids of its shared volumes, and the names of its external ones.
std::set<std::string> mounted_volumes(const site_object& object);

/// What a request has made that no release names yet.
struct request_traces {
  bool has_jobs = false;
  std::vector<std::string> volumes = {};
  /// With their versions.
  std::vector<std::string> secrets = {};
};

/// What a cluster has of one project, as one request sees and changes it.
struct deployed_project {
  deployed_project(site_access access, std::string id, ProjectRequest asked);

  deployed_project(const deployed_project&) = delete;
  deployed_project& operator=(const deployed_project&) = delete;

  /// Fills in the members from `listing` on.
  status load();

  /// Plans take it for present: an operator makes it before the release.
  void expect_secret(const std::string& secret) {
    expected_secrets.insert(secret);
    facts.secrets.emplace(role(), secret);
  }

  const site_object* find(const std::string& kind, const std::string& id) const;

  /// Whether `up` has made this object of `present`.
  bool owns(const site_object& object) const;

  /// Whether it is a temporary job of any request.
  bool is_temporary(const site_object& object) const {
    return object.id.starts_with(group + temporary_job_infix) && owns(object);
  }

  /// Those of the group that have not ended, on agents that can be reached.
  result<std::vector<session::TaskSummary>>
  live_tasks(bool with_changed_secrets) const;

  /// @param wanted Those with null `fields` are deleted.
  result<site_plan> plan(const site_objects& wanted);

  /// Adds the event of a plan, which the caller may complete.
  Plan& show(const site_plan& planned);

  /// Creates and resizes the plan's volumes, and removes them from it.
  status change_volumes(site_plan& planned);

  /// Carries out a plan that only deletes, or changes nothing. See
  /// site_plan::awaited.
  status apply(site_plan& planned);

  /// For a job that the request must remove at its end.
  JobScope open_jobs();

  /// The ids of the request's jobs begin with it.
  std::string job_prefix() const {
    return group + temporary_job_infix + request_id + "-";
  }

  /// The role of its secrets.
  std::string role() const {
    return facts.scope.empty() ? "*" : facts.scope;
  }

  std::chrono::milliseconds timeout() const {
    return std::chrono::milliseconds{request.timeout_ms()};
  }

  std::chrono::milliseconds wait_timeout() const {
    return std::chrono::milliseconds{request.wait_timeout_ms()};
  }

  const std::string request_id;
  const ProjectRequest request;
  std::string name = request.name();
  const std::string group = group_of(name);
  const bool is_forced = request.force();
  site_access cluster;
  scheduler_api scheduler;
  /// When the present step began.
  instant now = {};
  /// What the scheduler has answered in that step.
  size_t step_bytes = 0;
  event_writer events;
  request_traces traces;
  std::set<std::string> expected_secrets;
  /// The cluster has just started, and this step's plan lacks an agent.
  bool awaits_agent = false;
  /// The apps that may run only in the role of volumes, which they get if their
  /// images turn out to have a VOLUME.
  std::set<std::string> apps_needing_volumes;

  scheduler_listing listing;
  /// All objects of the tenant's schedulers, jobs included.
  site_objects present;
  /// Into `present`, by kind and id.
  std::map<std::pair<std::string, std::string>, const site_object*> index;
  master_facts facts;
  translation_options options;
};

} // namespace agora::compose
