// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/planning/run_planner.hpp"

namespace agora::jobs {

/// Takes an active run as far as it goes without an offer. After the steps
/// `end` and `expire`, `run` no longer exists.
run_plan review_run(job_context& context, active_run& run);

/// Lets a job's next run start, and erases the definitions that no run uses.
void review_job(job_context& context, job_entry& job);

/// Fails the indexes that await a retry.
void cancel_retries(job_context& context, active_run& run);

/// Keeps a step back of the clock from lengthening a run's backoffs.
void shorten_backoffs(job_context& context, active_run& run);

} // namespace agora::jobs
