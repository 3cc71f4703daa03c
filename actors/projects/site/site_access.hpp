// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/planning/cluster_access.hpp"
#include "actors/projects/site/scheduler_api.hpp"
#include "actors/projects/site/site_planner.hpp"

#include <thread>

namespace agora {

/// The masters and the schedulers that hold a site, with the rights of the user
/// who changes it. Each request states a result and not a step, so it is
/// repeated if a failover loses its answer.
struct site_access {
  planning::master_call ask;
  /// Takes a tenant's path; empty for the root, or for the tenant of the token.
  std::function<scheduler_api(const std::string&)> scheduler_of = {};
  /// Between two attempts of a request.
  std::function<void(std::chrono::milliseconds)> sleep
    = [](std::chrono::milliseconds pause) {
        std::this_thread::sleep_for(pause);
      };
  /// A new cluster answers before its agents have registered and joined the
  /// network. True if it has paused, and the question is worth repeating.
  std::function<bool()> pause_for_startup = {};
  /// Waits until the deployment of an object has succeeded. If it is unset, the
  /// caller waits; see site_plan::awaited.
  std::function<status(const awaited_deployment&)> await_deployment = {};
  bool is_secure = false;
  /// What follows the query of each change, and of one with definitions of
  /// apps.
  std::string change_query = {};
  std::string apps_query = {};

  [[nodiscard]] result<scheduler_listing> list(const std::string& tenant) const;

  [[nodiscard]] result<site_objects> list_jobs(const std::string& tenant) const;

  /// Sends a site_request.
  [[nodiscard]] result<scheduler_answer> post(const std::string& tenant,
                                              const json_value& request,
                                              bool dry_run) const;

  /// What a site of `tenant` needs to know of the masters.
  [[nodiscard]] result<master_facts> facts(const std::string& tenant) const;

  [[nodiscard]] result<session::AgentList> list_agents() const;

  /// For plan_site. They refer to this object.
  [[nodiscard]] scheduler_queries queries() const;

  [[nodiscard]] status change(const master_edit& edit) const;

  /// Sends a volume_request, and again if a failover has lost it.
  [[nodiscard]] status change_volume(const session::ToolRequest& request) const;
};

} // namespace agora
