// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/compose/deployed_project.hpp"

namespace agora::compose {

/// A job that runs the shim's commands for files in a service's image, for as
/// long as this object lives. As a task, it has the service's registry login,
/// policy and user namespace, so `up` needs no right of its own on an agent.
/// SIGINT, SIGTERM and SIGHUP remove all such jobs before they end the tool.
class shim_job {
public:
  /// @param more Is merged into its definition.
  /// @param is_root False for the service's user.
  shim_job(deployed_project& project, const site_object& service,
           const std::string& verb, const json_value& more, bool is_root);
  shim_job(const shim_job&) = delete;
  shim_job& operator=(const shim_job&) = delete;
  ~shim_job();

  /// Waits until its run has succeeded, or only until it runs.
  /// @param timeout Replaces those for its placement and its pull.
  /// @returns the run; errc::permission_denied if the masters refuse its task.
  result<json_value>
  await(bool until_end, std::optional<std::chrono::milliseconds> timeout = {});

  /// Whether it is such a job of another `up`, which may have been killed.
  static bool is_leftover(const deployed_project& project,
                          const site_object& object);

  /// The ids of the project's jobs of this kind and of its consoles, which no
  /// listing of its objects has. Their clients may have been killed.
  static result<std::vector<std::string>>
  list_leftovers(const deployed_project& project);

  static status remove_leftovers(const deployed_project& project);

private:
  const deployed_project& project_;
  services_client api_;
  std::string id_;
  std::string image_;
  result<services_client::answer> started_;
};

} // namespace agora::compose
