// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/state/job_context.hpp"

// Say a join follows A at 01:00 and B at 02:00. If A fails once, B's success is
// left over. It would start the join with A's next run, and so on every day.
//
// So a join counts in rounds. A round ends when the join starts, or when each
// schedule above it has had a planned time, whatever became of those runs.
namespace agora::jobs {

/// The join's record after a parent's run has ended.
JobRecord plan_parent_end(const job_context& context, const job_entry& join,
                          const Run& ended);

/// The join's record after its parents have started it in `member`'s workflow.
JobRecord plan_join_start(const job_context& context, const job_entry& join,
                          const Run& member);

/// Whether the parent at this position in `after` has a success that may start
/// the join in `member`'s workflow.
bool has_usable_success(const job_context& context, const job_entry& join,
                        size_t position, const Run& member);

/// The runs in other workflows whose results start a new run of a join.
/// @pre The join's record is still the one from before plan_join_start().
std::vector<Run> find_partners(const job_context& context, const Run& run);

} // namespace agora::jobs
