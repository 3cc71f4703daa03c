// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/model/step_values.hpp"
#include "actors/frameworks/job/state/workflow_queries.hpp"

namespace agora::jobs {

/// The job before a new step at which a failure began; empty if there is none.
std::string find_failed_step(const job_context& context, const Run& run);

/// Gives a step its `inputs`, `unwritten` and `parent_results`. They are
/// copies, because a retry may come after the parents' runs have left the
/// history.
/// @pre The run has its `defaults`.
void gather_inputs(const job_context& context, Run& run);

/// The unwritten outputs for which a step has no value, each with its job.
parameter_map find_missing_inputs(const Job& job, const Run& run);

/// As in "DIR of /work, ROWS of /count". A long list is cut.
std::string describe_inputs(const parameter_map& inputs);

/// How many indexes a run has. It fails if a value that the job needs is
/// invalid, missing, or among the run's `missing_inputs`.
result<uint32_t> plan_indexes(const Job& job, const Run& run);

/// Checks the parameters of a workflow that begins with the jobs `first`. Some
/// step must declare each, and each required one must get a value.
void validate_start(const job_context& context,
                    const std::vector<std::string>& first,
                    const parameter_map& given, findings& found);

} // namespace agora::jobs
