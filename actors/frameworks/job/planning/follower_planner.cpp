// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/planning/follower_planner.hpp"

#include "actors/frameworks/job/model/step_values.hpp"
#include "actors/frameworks/job/planning/join_rounds.hpp"
#include "actors/frameworks/job/state/run_id.hpp"
#include "actors/frameworks/job/state/run_queries.hpp"

namespace agora::jobs {

namespace {

/// How far a job has come in a workflow.
enum class standing : uint8_t { outside, open, succeeded, failed, unneeded };

standing standing_of(const job_context& context, const std::string& job,
                     const Run& member) {
  auto verdict = [](bool is_good) {
    return is_good ? standing::succeeded : standing::failed;
  };
  if (const auto* run
      = context.runs.find(run_id_in_workflow(context, job, member))) {
    if (run->active || (run->is_open && job != member.job()))
      return standing::open;
    if (run->state == Run::SKIPPED && run->record().cause() == Run::UNNEEDED)
      return standing::unneeded;
    return verdict(run->state == Run::SUCCEEDED
                   || satisfies_followers(context, run->record()));
  }
  const auto* joined = context.workflows.of_peer({job, member.planned_at()});
  if (joined == nullptr || joined->id() != member.workflow())
    return standing::outside;
  const auto& peer = *find_step(*joined, job);
  return peer.state() == Run::WAITING
           ? standing::open
           : verdict(peer.state() == Run::SUCCEEDED || peer.tolerated());
}

/// Whether an open or undecided job leads to `job` through jobs without a run.
bool has_open_ancestor(const job_context& context, const std::string& job,
                       const Run& member,
                       const std::set<std::string>& undecided) {
  std::set<std::string_view> seen;
  for (std::vector next{&job}; !next.empty();) {
    const auto& parents = context.jobs.graph().parents_of(*next.back());
    next.pop_back();
    for (const auto& parent : parents) {
      auto now = standing_of(context, parent, member);
      if (now == standing::outside ? undecided.contains(parent)
                                   : now == standing::open)
        return true;
      if (now == standing::outside && seen.insert(parent).second)
        next.push_back(&parent);
    }
  }
  return false;
}

bool has_last_succeeded(const job_context& context, const std::string& job) {
  const auto& own = context.runs.of_job(job);
  return !own.ended.empty()
         && satisfies_followers(
           context, context.runs.all().at(*own.ended.rbegin()).record());
}

/// No other workflow will finish one that a user has started in the middle of a
/// graph. That user vouches for the jobs before the first one, and any other
/// parent counts with its latest run.
/// @param outside The job's parents that are not in the workflow.
follower_plan plan_midway(const job_context& context, const Run& member,
                          const std::vector<std::string>& outside) {
  auto vouched = ancestors_of(context, job_of_run(member.workflow()));
  auto next = follower_plan::step::start;
  for (const auto& parent : outside) {
    if (vouched.contains(parent))
      continue;
    // The workflow of that run starts the job, if the run succeeds.
    if (!context.runs.of_job(parent).active.empty())
      next = follower_plan::step::pass;
    else if (!has_last_succeeded(context, parent))
      return {follower_plan::step::skip, parent};
  }
  return {next};
}

/// A parent that does not plan a backfill's time has no run for it, and no
/// later workflow would finish this one. So that parent's latest result counts.
follower_plan plan_backfilled(const job_context& context,
                              const std::vector<std::string>& outside) {
  for (const auto& id : outside)
    if (const auto& parent = *context.jobs.find(id);
        !parent.allows_failure
        && (parent.record.success_count() == 0
            || parent.record.failures_since_success() > 0))
      return {follower_plan::step::skip, id};
  return {follower_plan::step::start};
}

/// A past time without a record has left the history, and will get no run.
bool has_forgotten(const job_context& context, const job_entry& job,
                   timestamp at) {
  return at > job.record.scheduled_since() && at <= job.record.planned_until()
         && job.times.contains(at)
         && !find_run(context, make_run_id(job.id, at));
}

/// A late retry must not start a join with a peer's success of another time.
bool needs_forgotten_peer(const job_context& context, const std::string& job,
                          const Run& member) {
  return parse_planned_id(member.workflow())
         && std::ranges::any_of(ancestors_of(context, job), [&](auto id) {
              const auto& above = *context.jobs.find(std::string{id});
              return above.id != job_of_run(member.workflow())
                     && has_forgotten(context, above, member.planned_at())
                     && !is_in_workflow(context, above.id, member);
            });
}

/// A time that has run or is claimed already belongs to another workflow.
bool is_free_peer(const job_context& context, const job_entry& job,
                  const Run& first) {
  auto at = first.planned_at();
  // A backfill starts its peers itself, whatever they did at that time.
  if (first.has_backfill())
    return job.times.contains(at);
  if (at <= job.record.scheduled_since() || !job.times.contains(at))
    return false;
  auto id = make_run_id(job.id, at);
  const auto* run = context.runs.find(id);
  if (run == nullptr && has_forgotten(context, job, at))
    return false;
  return (run == nullptr || run->state == Run::SKIPPED)
         && context.workflows.find(id) == nullptr
         && context.workflows.of_peer({job.id, at}) == nullptr;
}

} // namespace

std::set<std::string_view> ancestors_of(const job_context& context,
                                        const std::string& job) {
  std::set<std::string_view> seen;
  for (std::vector next{&job}; !next.empty();) {
    const auto& parents = context.jobs.graph().parents_of(*next.back());
    next.pop_back();
    for (const auto& parent : parents)
      if (seen.insert(parent).second)
        next.push_back(&parent);
  }
  return seen;
}

std::set<std::string> plan_peers(const job_context& context, const Run& first) {
  constexpr size_t peers_limit = 1'000;
  const auto& graph = context.jobs.graph();
  std::set<std::string> peers;
  std::set<std::string_view> seen_below;
  std::set<std::string_view> seen_above{first.job()};
  std::vector below{&first.job()};
  std::vector<const std::string*> above;
  auto visit = [](const auto& jobs, auto& seen, auto& next) {
    for (const auto& job : jobs)
      if (seen.insert(job).second)
        next.push_back(&job);
  };
  while (!(below.empty() && above.empty()) && peers.size() < peers_limit) {
    auto goes_down = above.empty();
    auto& stack = goes_down ? below : above;
    const auto& job = *stack.back();
    stack.pop_back();
    visit(graph.parents_of(job), seen_above, above);
    if (goes_down) {
      visit(graph.children_of(job), seen_below, below);
    } else if (is_free_peer(context, *context.jobs.find(job), first)) {
      peers.insert(job);
      below.push_back(&job);
    }
  }
  return peers;
}

bool is_in_workflow(const job_context& context, const std::string& job,
                    const Run& member) {
  return standing_of(context, job, member) != standing::outside;
}

follower_plan plan_follower(const job_context& context, const job_entry& job,
                            const Run& member,
                            const std::set<std::string>& undecided) {
  using step = follower_plan::step;
  const auto& parents = context.jobs.graph().parents_of(job.id);
  if (has_open_ancestor(context, job.id, member, undecided))
    return {step::wait};
  std::vector<std::string> outside;
  size_t ready = 0;
  auto is_needed = job.trigger != Job::FAILURE;
  for (size_t i = 0; i < parents.size(); ++i) {
    ready += has_usable_success(context, job, i, member) ? 1 : 0;
    auto now = standing_of(context, parents[i], member);
    if (now == standing::failed)
      return {handles_failure(job.trigger) ? step::start : step::skip,
              parents[i]};
    is_needed &= now != standing::unneeded;
    if (now == standing::outside)
      outside.push_back(parents[i]);
  }
  if (outside.size() == parents.size())
    return {step::pass};
  if (job.trigger == Job::ALWAYS)
    return {step::start};
  if (!is_needed)
    return {step::omit};
  if (member.has_backfill())
    return plan_backfilled(context, outside);
  // With a parent outside, the marks alone decide: another workflow may have
  // used this one's successes already.
  if (outside.empty()
      || (ready == parents.size()
          && !needs_forgotten_peer(context, job.id, member)))
    return {step::start};
  const auto* workflow = context.workflows.find(member.workflow());
  if (workflow != nullptr && workflow->starts_midway())
    return plan_midway(context, member, outside);
  return {step::pass};
}

} // namespace agora::jobs
