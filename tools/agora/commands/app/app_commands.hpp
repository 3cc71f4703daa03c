// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"
#include "tools/agora/output/console.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace agora {

class command;
class services_client;

/// The arguments of the commands that ask the service framework.
struct app_settings {
  /// A name or a URL; see services_client.
  std::string services;
  std::string id;
  std::string instance;
  std::string file;
  uint32_t instances = 0;
  std::string version;
  /// The id under which a deleted app is restored.
  std::string heir;
  bool group = false;
  bool full = false;

  bool force = false;
  bool dry_run = false;
  bool cancel = false;
  bool pull = false;
  bool prune = false;
  bool stopped = false;
  bool wait = false;
  std::chrono::milliseconds wait_timeout = std::chrono::minutes{10};
  std::optional<std::chrono::milliseconds> rollback_after;

  bool follow = false;
  bool standard_error = false;
  std::vector<std::string> event_types;

  /// `id` as the end of a URL's path.
  std::string path() const;

  /// The part of a query for a change that brings definitions; begins with "&".
  std::string release_query() const;
};

inline constexpr const char* pull_help
  = "take the images' tags anew, and replace the instances that run them";

/// Declares `app`, `deployments`, `endpoints`, `events`, and `app` below
/// `explain`.
void add_app_commands(command& line, command& explain,
                      const tool_settings& tool, app_settings& app);

/// Declares --wait and the other flags that send_change reads.
command& add_change_flags(command& cmd, app_settings& app);

// app_change_commands.cpp

/// Reads JSON or YAML; "-" is standard input.
result<json_value> read_documents(const std::string& file);

/// Reads an app, a pod, a group or a framework in JSON or YAML.
result<json_value> read_definition_file(const std::string& file);

/// Sends a change with the command's flags, and follows it if it is to.
/// @param path May have a query.
/// @param done What to print for a success, in place of the deployment's id.
tool_exit send_change(services_client& api, const tool_settings& tool,
                      const app_settings& app, const char* method,
                      std::string path, const json_value& body = {},
                      const std::string& done = {});

/// Follows a deployment on standard error.
/// @returns errc::conflict if it fails, or errc::timeout.
status await_success(services_client& api, const tool_settings& tool,
                     const std::string& id, std::chrono::milliseconds timeout);

tool_exit deploy_app(const tool_settings& tool, const app_settings& app);
tool_exit scale_app(const tool_settings& tool, const app_settings& app);
tool_exit restart_app(const tool_settings& tool, const app_settings& app);
tool_exit destroy_app(const tool_settings& tool, const app_settings& app);
tool_exit wipe_instance(const tool_settings& tool, const app_settings& given);

// app_edit_command.cpp
tool_exit edit_app(const tool_settings& tool, const app_settings& app);

// rebalance_command.cpp
tool_exit rebalance_apps(const tool_settings& tool, const app_settings& app);

// app_wait_command.cpp
tool_exit wait_for_app(const tool_settings& tool, const app_settings& app);

// app_history_commands.cpp

/// @returns errc::conflict if the app's latest change has undone an upgrade.
status check_not_rolled_back(services_client& api, const app_settings& app);
tool_exit list_versions(const tool_settings& tool, const app_settings& app);
tool_exit roll_back_app(const tool_settings& tool, const app_settings& app);
tool_exit forget_deleted_apps(const tool_settings& tool,
                              const app_settings& app);
tool_exit list_deleted_apps(const tool_settings& tool, const app_settings& app);
tool_exit restore_app(const tool_settings& tool, const app_settings& app);

// app_release_commands.cpp
tool_exit show_app_stats(const tool_settings& tool, const app_settings& app);
tool_exit promote_app(const tool_settings& tool, const app_settings& app);

/// See stats_view. It lacks the parts that the scheduler does not answer.
json_value fetch_stats(services_client& api, const app_settings& app);

// app_inspect_commands.cpp
tool_exit list_apps(const tool_settings& tool, const app_settings& app);
tool_exit show_app(const tool_settings& tool, const app_settings& app);
tool_exit show_app_logs(const tool_settings& tool, const app_settings& app);
tool_exit explain_app(const tool_settings& tool, const app_settings& app);
tool_exit show_deployments(const tool_settings& tool, const app_settings& app);
tool_exit show_endpoints(const tool_settings& tool, const app_settings& app);

/// {"app": ...} for an app, or the status of a pod, which has a "spec".
result<json_value> find_app_or_pod(services_client& api,
                                   const app_settings& app);

/// What a service or a job waits for, with the master's reasons.
result<json_value> explanation_of(services_client& api,
                                  const tool_settings& tool,
                                  const std::string& path,
                                  const char* route = "/agora/explain");

using json_view = std::string (*)(const json_value&, const view_style&);

/// Prints an answer as JSON or through `view`, or reports its failure.
tool_exit show_answer(const tool_settings& tool,
                      const result<json_value>& answer, json_view view);

// event_commands.cpp
tool_exit show_events(const tool_settings& tool, const app_settings& app);

tool_exit print_json(const json_value& answer);

} // namespace agora
