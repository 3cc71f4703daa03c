// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/planning/attempt_planner.hpp"
#include "actors/frameworks/job/state/job_context.hpp"

namespace agora::jobs {

/// Stores an attempt with its retry, if it gets one, or closes its index.
void conclude_attempt(job_context& context, const Job& job, active_run& run,
                      Attempt attempt, attempt_outcome outcome);

/// Once no task of a gang lives, retries or closes all of its ranks, in one
/// transaction. A retry also repeats the ranks that have finished.
void conclude_gang(job_context& context, const Job& job, active_run& run);

/// Fails the attempts of an atMostOnce job that are still unreachable after its
/// timeout, so that a dead machine does not hold up the schedule. They may have
/// done their work, so none is repeated.
/// @returns when the next one is due.
std::optional<timestamp> time_out_unreachable(job_context& context,
                                              const Job& job, active_run& run);

} // namespace agora::jobs
