// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/model/job_validator.hpp"
#include "actors/frameworks/job/state/job_context.hpp"

namespace agora::jobs {

/// What one command may write in one transaction of the log.
inline constexpr size_t change_bytes_limit = size_t{5} << 20;

/// Jobs that are deployed and removed in one transaction.
struct job_change {
  struct item {
    /// As read_job() gives it.
    Job job;
    /// Its place in the request, for errors.
    std::string path = {};
  };

  std::vector<item> deployed = {};
  /// Unknown ids are ignored. A job's history goes with it.
  std::set<std::string> removed = {};
  /// Kills the active runs of removed jobs, which are otherwise a conflict.
  bool force = false;
  /// Jobs with `once` that count as deployed again, as they are.
  std::vector<std::string> repeated = {};
  /// See request_once().
  bool holds = false;
  /// For a rollback, which must neither start nor interrupt a migration: the
  /// deployed jobs with `once` count as having succeeded, those and `repeated`
  /// lose their waiting runs, and none is removed while it runs.
  bool have_succeeded = false;
  /// The deployed jobs that a project's files suspend.
  std::set<std::string> suspended_by_release = {};
};

struct deployed_job {
  enum class action : uint8_t { none, create, update };

  action what = action::none;
  /// Its next times are those after the present.
  schedule times = {};
};

/// See job_commands::deploy().
result<std::vector<deployed_job>> plan_deployment(const job_context& context,
                                                  job_change& change,
                                                  findings& found);

void apply_deployment(job_context& context, const job_change& change,
                      const std::vector<deployed_job>& plan);

/// Removes a job whose `removeAfter` has passed, unless another job follows it.
/// @returns when to call it again.
std::optional<timestamp> remove_if_unused(job_context& context,
                                          const job_entry& job);

/// As invalid_argument; success if there is none.
status first_error_of(const findings& found);

} // namespace agora::jobs
