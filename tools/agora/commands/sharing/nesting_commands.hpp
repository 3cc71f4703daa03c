// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_message.hpp"
#include "runtime/node/setting_values.hpp"
#include "tools/agora/commands/app/app_commands.hpp"

#include <optional>
#include <string>
#include <vector>

namespace agora {

/// The arguments of the commands about tenants and managed frameworks.
struct nesting_settings {
  /// A path, below that of --tenant.
  std::string name;
  /// As in sharing_settings.
  std::string guarantee;
  std::string limit;
  std::optional<double> weight;
  std::string service_ports;
  std::optional<double> scheduler_cpus;
  std::optional<memory_size> scheduler_mem;
  /// FIELD:OPERATOR[:VALUE].
  std::vector<std::string> constraints;
  bool no_wait = false;
  bool recursive = false;
  /// Of `framework new`.
  std::string kind = "queue";
  /// Of `framework call`.
  std::string method;
  std::string route;
  std::string body;
};

/// Declares `tenant` and `framework`.
void add_nesting_commands(command& line, const tool_settings& tool,
                          app_settings& app, nesting_settings& what);

/// One run of such a command.
struct nesting_request {
  const tool_settings& tool;
  const app_settings& app;
  const nesting_settings& what;

  /// `what.name` with the tenant in front.
  std::string path() const;
};

// tenant_commands.cpp
tool_exit create_tenant(const nesting_request& asked);
tool_exit update_tenant(const nesting_request& asked);
tool_exit list_tenants(const nesting_request& asked);
tool_exit show_tenant(const nesting_request& asked);

// project_command.cpp
tool_exit create_project(const nesting_request& asked);

// framework_commands.cpp
tool_exit deploy_framework(const nesting_request& asked);
tool_exit start_framework(const nesting_request& asked);
tool_exit restart_framework(const nesting_request& asked);
tool_exit call_framework(const nesting_request& asked);
tool_exit remove_framework(const nesting_request& asked);
tool_exit remove_tenant(const nesting_request& asked);

/// The request of `framework call`. Any status but 2xx is an error.
result<http_response> ask_framework(const nesting_request& asked);

/// A managed framework, with what asks its parent about it.
struct managed_child {
  session::FrameworkSummary framework;
  session::FrameworkList subtree;
  tool_settings parent_tool;
  /// `services` names the parent, and `id` is the child's service.
  app_settings in_parent;
};

/// Fails: errc::not_found, errc::unreachable.
result<managed_child> find_child(const tool_settings& tool,
                                 const app_settings& app,
                                 const std::string& path,
                                 const std::string& kind);

/// Prints what a framework and those below it have, and what would stay.
/// @returns errc::conflict if the removal needs `recursive`.
status announce_removal(const tool_settings& tool,
                        const session::FrameworkList& subtree, bool recursive);

/// Adds what a managed framework's parent knows of its scheduler, and the end
/// of the error output of the last one that failed.
void explain_scheduler(const tool_settings& tool, const std::string& path,
                       session::FrameworkExplanation& into);

/// Adds what a durable scheduler says of its tasks; nothing for another kind.
void explain_waiting_tasks(tool_settings tool,
                           const session::FrameworkSummary& framework,
                           session::FrameworkExplanation& into);

} // namespace agora
