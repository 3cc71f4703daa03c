// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/scheduler_api.hpp"
#include "actors/projects/site/site_object.hpp"
#include "runtime/contract/project_definitions.hpp"

#include "agora/compose/requests.pb.h"

#include <optional>

namespace agora::compose {

/// After a project's group, it begins the ids of all temporary jobs. No
/// service's id has a dot.
inline constexpr const char* temporary_job_infix = "/up.";

/// How long the task of a temporary job may take.
struct job_timeouts {
  /// Until an agent has it.
  std::chrono::milliseconds placement;
  /// In all, with the pull of its image.
  std::chrono::milliseconds start;
};

/// A job that runs the shim's commands for files in a service's image. As a
/// task, it has the service's registry login, policy and user namespace, so a
/// release needs no right of its own on an agent.
class temporary_job {
public:
  /// Starts it; look() reports a failure.
  /// @param more Is merged into its definition.
  /// @param is_root False for the service's user.
  temporary_job(scheduler_api api, const JobScope& scope,
                const site_object& service, const std::string& verb,
                const json_value& more, bool is_root);

  /// @param until_end Whether it must succeed, or only run.
  /// @returns its run, or nothing while it is on its way;
  ///          errc::permission_denied if the masters refuse its task.
  std::optional<result<json_value>>
  look(bool until_end, std::chrono::nanoseconds waited, job_timeouts timeouts);

  /// Whether the last look() has found its task on an agent.
  [[nodiscard]] bool is_placed() const {
    return !last_attempt_.is_null();
  }

  /// Whether the last look() has found that the registry lacks or denies its
  /// image.
  [[nodiscard]] bool lacks_image() const {
    return last_attempt_["cause"].text() == "IMAGE_MISSING";
  }

  [[nodiscard]] const std::string& id() const {
    return id_;
  }

private:
  scheduler_api api_;
  std::string id_;
  result<scheduler_answer> started_;
  json_value last_attempt_;
};

/// The pause before the next look. It adds about a tenth to a wait.
std::chrono::milliseconds pause_after(std::chrono::nanoseconds waited);

/// Also ends its task. A job that is gone is no error.
status remove_temporary_job(const scheduler_api& api, const std::string& id);

/// The ids of the jobs that begin with `prefix`. No site lists temporary ones.
result<std::vector<std::string>> list_jobs_from(const scheduler_api& api,
                                                const std::string& prefix);

} // namespace agora::compose
