// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/site_access.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/app/app_commands.hpp"

namespace agora {

/// The cluster as a command reaches it, with that command's flags.
class site_cluster : public site_access {
public:
  site_cluster(tool_settings settings, const app_settings& flags);

  site_cluster(const site_cluster&) = delete;
  site_cluster& operator=(const site_cluster&) = delete;

  /// @param tenant Empty for the root, or for the tenant of the token.
  [[nodiscard]] services_client scheduler(const std::string& tenant) const {
    return *client_of(tenant);
  }

  tool_settings tool;
  const app_settings& app;
  mutable cluster_client masters{tool.masters, tool.timeout};

private:
  std::shared_ptr<services_client> client_of(const std::string& tenant) const;

  /// Sleeps briefly; false once the pauses add up to --timeout.
  bool await_agents();

  /// Finding a scheduler takes two requests to the masters. So requests that
  /// follow each other share a client.
  struct located_scheduler {
    std::string tenant;
    std::shared_ptr<services_client> client;
    /// Soon, because another tenant's scheduler may get the address.
    std::chrono::steady_clock::time_point expires;
  };
  mutable located_scheduler last_used_;
  std::chrono::milliseconds paused_ = {};
};

/// Waits until all of the plan's deployments and `once` jobs have succeeded, or
/// one has not.
status await_site(const site_plan& plan, const site_cluster& cluster);

} // namespace agora
