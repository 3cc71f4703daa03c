// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/state/job_context.hpp"

// The jobs that the service scheduler keeps for apps with `backup`.

namespace agora::jobs {

/// Defines the job if it differs, and tells its runs where the data is now.
/// Fails at the scheduler's limits, or if a user's job has the id.
status define_backup_job(job_context& context,
                         const service::BackupJob& wanted);

/// After a change of the job: has the runs that may wait for it planned again.
void wake_backup_runs(job_context& context, const job_entry& job);

/// Call it at a launch. The lineage of the last backup outlives its reservation
/// in the job, so that a restore can tell the backups of lost data from a
/// copy's.
void note_lineage(job_context& context, job_entry& job);

} // namespace agora::jobs
