// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/state/job_context.hpp"

// Gives each planned time its one record, in the same transaction as the job's
// position in its schedule.
namespace agora::jobs {

/// Starts or skips a job's times that are due.
/// @returns when to call it again.
std::optional<timestamp> advance_schedule(job_context& context, job_entry& job);

/// Skips all of a job's times that are due.
void skip_due_times(job_context& context, job_entry& job, Run::Cause cause,
                    const std::string& reason);

/// Takes a run's time out of the series that has it, if any. The caller stores
/// the run in the same transaction.
void take_from_series(job_context& context, const Run& run);

} // namespace agora::jobs
