// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/state/workflow_queries.hpp"

namespace agora::jobs {

/// All jobs before `job`. The names are valid until the graph changes.
std::set<std::string_view> ancestors_of(const job_context& context,
                                        const std::string& job);

/// The other scheduled jobs that plan the same time as `first`, and meet it in
/// a join further down. They are peers in one workflow, so that the join cannot
/// take the success of another time for that of its own.
std::set<std::string> plan_peers(const job_context& context, const Run& first);

/// Whether a job has a run in the workflow of `member`, or is a peer in it.
bool is_in_workflow(const job_context& context, const std::string& job,
                    const Run& member);

/// What becomes of a job that has no run in a workflow yet.
struct follower_plan {
  enum class step : uint8_t {
    /// A parent is active in the workflow, or may become so.
    wait,
    start,
    /// A parent has not succeeded.
    skip,
    /// It is only for a failure, and there was none.
    omit,
    /// It lacks a parent outside of the workflow, whose run will start it.
    pass,
  };

  step what = step::wait;
  /// The parent that makes it skip.
  std::string parent = {};
};

/// @param member A run of the workflow. If it has ended, it counts as closed.
/// @param undecided Jobs without a run that will be planned after this one.
follower_plan plan_follower(const job_context& context, const job_entry& job,
                            const Run& member,
                            const std::set<std::string>& undecided);

} // namespace agora::jobs
