// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/site_planner.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/app/app_commands.hpp"

namespace agora {

/// The masters and the schedulers that hold a site. Each request states a
/// result and not a step, so it is repeated if a failover loses its answer.
struct site_cluster {
  tool_settings tool;
  const app_settings& app;
  cluster_client masters{tool.masters, tool.timeout};

  /// Finding a scheduler takes a new session with the masters, which costs more
  /// than most requests. So those that follow a listing reuse its client.
  struct located_scheduler {
    std::string tenant;
    services_client api;
    /// Soon, because another tenant's scheduler may get the address.
    std::chrono::steady_clock::time_point expires;
  };
  mutable std::optional<located_scheduler> last_listed = {};
  std::chrono::milliseconds paused = {};

  /// @param tenant Empty for the root, or for the tenant of the token.
  services_client scheduler(const std::string& tenant) const;
  result<scheduler_listing> list(const std::string& tenant) const;
  result<site_objects> list_jobs(const std::string& tenant) const;

  /// Sends a site_request with the command's flags.
  result<services_client::answer> post(const std::string& tenant,
                                       const json_value& request,
                                       bool dry_run) const;

  /// What a site of `tenant` needs to know of the masters.
  result<master_facts> facts(const std::string& tenant);

  /// A new cluster answers before its agents have registered and joined the
  /// network. Sleeps briefly; false once the pauses add up to --timeout.
  bool pause_for_startup();

  result<session::AgentList> list_agents();

  /// For plan_site. They refer to this object.
  scheduler_queries queries();

  status change(const master_edit& edit);
};

} // namespace agora
