// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/state/job_table.hpp"

namespace agora::jobs {

struct job_parts;

/// What a job is doing, and what it waits for.
struct job_explanation {
  struct refused_agent {
    std::string id;
    std::string host;
    timestamp at = 0;
    /// Such as "cpus: needs 4, offered 2".
    std::vector<std::string> reasons;
  };

  std::string summary;
  /// Whole sentences.
  std::vector<std::string> reasons;
  /// Up to 32 whose last offer did not fit.
  std::vector<refused_agent> agents;
  /// For ordinary ones, of which the master can say why they do not come.
  bool waits_for_offers = false;
  std::string role;
  /// The task that failed last, if the latest run has not succeeded.
  std::string suspect_task;
};

job_explanation explain_job(const job_parts& parts, const job_entry& job);

/// A phrase such as "waits for an offer"; empty if the run waits for nothing
/// but its running tasks, or has ended.
std::string waiting_reason(const job_parts& parts, const std::string& run);

/// Whether the present definitions of all these jobs have succeeded. If not, it
/// describes the job that has failed, or that the others wait for.
service::JobOutcome outcome_of_jobs(const job_parts& parts,
                                    const std::vector<std::string>& ids);

/// "may still run on the unreachable agent ...", for a run with `atMostOnce`.
std::string unreachable_wait_of(const Attempt& attempt);

} // namespace agora::jobs
