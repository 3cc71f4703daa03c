// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/temporary_job.hpp"
#include "tools/agora/commands/compose/project_sender.hpp"

namespace agora::compose {

/// A temporary job in which the sender builds images or fills volumes, for as
/// long as this object lives. If the sender is lost, the leader removes it.
class shim_job {
public:
  /// See temporary_job.
  shim_job(project_sender& project, const site_object& service,
           const std::string& verb, const json_value& more, bool is_root);

  shim_job(const shim_job&) = delete;
  shim_job& operator=(const shim_job&) = delete;

  ~shim_job();

  /// Waits until its run has succeeded, or only until it runs.
  /// @param timeout Replaces those for its placement and its pull.
  /// @returns the run; errc::permission_denied if the masters refuse its task.
  result<json_value>
  await(bool until_end, std::optional<std::chrono::milliseconds> timeout = {});

private:
  const project_sender& project_;
  scheduler_api api_;
  std::string image_;
  /// Unset if the request was cancelled before.
  std::optional<temporary_job> job_;
  status refusal_;
};

} // namespace agora::compose
