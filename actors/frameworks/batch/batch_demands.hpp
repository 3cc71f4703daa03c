// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/batch/demand_book.hpp"
#include "actors/frameworks/batch/job_table.hpp"
#include "actors/frameworks/batch/task_request.hpp"

namespace agora {

/// Of a batch at a time. Jobs of further sizes use ordinary offers meanwhile.
inline constexpr size_t batch_demands_limit = 32;

/// How many more jobs may be active.
/// @param parallelism 0 means any number.
size_t free_slots(const job_table& table, size_t parallelism);

/// @param now If given, a job avoids the agent on which it has just failed.
task_request request_of(const job_table::entry& waiting,
                        std::optional<job_table::time_point> now);

/// Counts the first `lookahead` waiting jobs by their requests. Together they
/// take at most the free slots, so that nothing is preempted for a job that may
/// not start. Those that `stated` knows to be hopeless take none.
std::map<task_request, size_t>
count_requests(const job_table& table, size_t parallelism, size_t lookahead,
               const demand_book& stated = {},
               std::optional<job_table::time_point> now = {});

} // namespace agora
