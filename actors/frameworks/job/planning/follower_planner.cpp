// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/planning/follower_planner.hpp"

#include "actors/frameworks/job/state/run_id.hpp"
#include "actors/frameworks/job/state/run_queries.hpp"

namespace agora::jobs {

namespace {

/// Whether an open or undecided job leads to `job` through jobs without a run.
bool has_open_ancestor(const job_context& context, const std::string& job,
                       const Run& member,
                       const std::set<std::string>& undecided) {
  std::set<std::string_view> seen;
  for (std::vector next{&job}; !next.empty();) {
    const auto& parents = context.jobs.graph().parents_of(*next.back());
    next.pop_back();
    for (const auto& parent : parents) {
      const auto* run = context.runs.find(run_id_in_workflow(parent, member));
      if (run == nullptr
            ? undecided.contains(parent)
            : run->active || (run->is_open && parent != member.job()))
        return true;
      if (run == nullptr && seen.insert(parent).second)
        next.push_back(&parent);
    }
  }
  return false;
}

} // namespace

std::string run_id_in_workflow(const std::string& job, const Run& member) {
  return job == job_of_run(member.workflow())
           ? member.workflow()
           : make_run_id(job, member.planned_at(), member.workflow());
}

follower_plan plan_follower(const job_context& context, const job_entry& job,
                            const Run& member,
                            const std::set<std::string>& undecided) {
  using step = follower_plan::step;
  const auto& parents = context.jobs.graph().parents_of(job.id);
  if (has_open_ancestor(context, job.id, member, undecided))
    return {step::wait};
  size_t succeeded = 0;
  size_t ready = 0;
  for (size_t i = 0; i < parents.size(); ++i) {
    ready += job.is_parent_ready(i) ? 1 : 0;
    const auto* run = context.runs.find(run_id_in_workflow(parents[i], member));
    if (run == nullptr)
      continue;
    if (!satisfies_followers(*context.jobs.find(parents[i]), run->state))
      return {step::skip, parents[i]};
    ++succeeded;
  }
  // With a parent outside, the marks alone decide: another workflow may have
  // used this one's successes already.
  auto starts
    = succeeded > 0 && (succeeded == parents.size() || ready == parents.size());
  return {starts ? step::start : step::pass};
}

} // namespace agora::jobs
