// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/planning/join_rounds.hpp"

#include "actors/frameworks/job/model/step_values.hpp"
#include "actors/frameworks/job/planning/follower_planner.hpp"
#include "actors/frameworks/job/state/run_id.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

constexpr timestamp no_further_time = INT64_MAX;

/// Those of the first jobs that lead to `job`, or its own.
std::vector<schedule> schedules_above(const job_context& context,
                                      const std::string& job) {
  std::vector<schedule> found;
  auto jobs = ancestors_of(context, job);
  jobs.insert(job);
  for (auto id : jobs)
    if (const auto& above = *context.jobs.find(std::string{id});
        context.jobs.graph().parents_of(above.id).empty())
      found.push_back(above.times);
  return found;
}

timestamp round_end_of(const std::vector<schedule>& schedules,
                       timestamp start) {
  std::optional<timestamp> end;
  for (const auto& times : schedules)
    end = std::max(end, times.next_after(start));
  return end.value_or(no_further_time);
}

/// By the schedule that began the workflow of `member`.
timestamp next_workflow_time(const job_context& context, const Run& member,
                             timestamp after) {
  const auto* first = context.jobs.find(job_of_run(member.workflow()));
  return first != nullptr
           ? first->times.next_after(after).value_or(no_further_time)
           : no_further_time;
}

/// A manual run belongs to the present round, whatever its time.
bool follows_rounds(const JobRecord& join, const Run& member) {
  return join.has_round_start() && parse_planned_id(member.workflow());
}

/// As after a retry, or a slow run. No round precedes the join's deployment.
bool is_of_earlier_round(const JobRecord& join, const Run& member) {
  return follows_rounds(join, member)
         && member.planned_at() <= join.round_start()
         && join.round_start() != join.deployed_at();
}

/// The start of the round that has the planned time of `member`, unless that
/// round is over.
timestamp round_start_for(const job_context& context, const job_entry& join,
                          const Run& member) {
  constexpr size_t times_limit = 100'000;
  // The clock may have gone back.
  auto start = std::min(join.record.round_start(), context.now);
  // The usual case needs no search of the graph.
  if (member.planned_at() <= next_workflow_time(context, member, start))
    return start;
  auto schedules = schedules_above(context, join.id);
  for (size_t times = 0; times < times_limit; times += schedules.size()) {
    auto end = round_end_of(schedules, start);
    if (member.planned_at() <= end)
      return start;
    start = end;
  }
  return member.planned_at() - 1;
}

/// The parent's last success. For a member of the round before, it is the
/// parent's last run of that round, because a later one has another day's data.
std::optional<Run> partner_of(const job_context& context, const JobRecord& join,
                              const std::string& parent, const Run& member) {
  auto is_late = is_of_earlier_round(join, member);
  std::optional<Run> found;
  if (is_late
      && next_workflow_time(context, member, member.planned_at())
           <= join.round_start())
    return found;
  for (auto number : context.runs.of_job(parent).ended)
    if (auto run = context.runs.all().at(number).record();
        !run.has_backfill()
        && (!found || run.planned_at() >= found->planned_at())
        && (is_late ? run.planned_at() <= join.round_start()
                    : satisfies_followers(context, run)))
      found = std::move(run);
  return found && satisfies_followers(context, *found) ? found : std::nullopt;
}

} // namespace

JobRecord plan_parent_end(const job_context& context, const job_entry& join,
                          const Run& ended) {
  const auto& parents = context.jobs.graph().parents_of(join.id);
  auto next = join.record;
  auto& marks = *next.mutable_ready_parents();
  marks.resize(parents.size());
  if (follows_rounds(next, ended))
    next.set_round_start(round_start_for(context, join, ended));
  if (next.round_start() > join.record.round_start())
    std::ranges::replace(marks, parent_mark::ready, parent_mark::left_over);
  auto& mark
    = marks.at(std::ranges::find(parents, ended.job()) - parents.begin());
  if (!satisfies_followers(context, ended)) {
    if (join.trigger == Job::LATEST && ended.state() != Run::SKIPPED)
      mark = parent_mark::none;
  } else if (mark != parent_mark::ready) {
    mark = is_of_earlier_round(next, ended) ? parent_mark::left_over
                                            : parent_mark::ready;
  }
  return next;
}

JobRecord plan_join_start(const job_context& context, const job_entry& join,
                          const Run& member) {
  auto next = join.record;
  auto& marks = *next.mutable_ready_parents();
  // The present round still needs its own successes.
  if (is_of_earlier_round(next, member)) {
    std::ranges::replace(marks, parent_mark::left_over, parent_mark::none);
    return next;
  }
  auto is_inside = [&](const std::string& parent) {
    return is_in_workflow(context, parent, member);
  };
  if (!next.has_round_start()) {
    if (has_rounds(join.definition())) // An earlier release has stored it.
      next.set_round_start(context.now);
  } else if (std::ranges::all_of(context.jobs.graph().parents_of(join.id),
                                 is_inside)) {
    next.set_round_start(member.planned_at());
  } else if (std::ranges::count(marks, parent_mark::ready)
             == std::ssize(marks)) {
    next.set_round_start(
      std::min(context.now, round_end_of(schedules_above(context, join.id),
                                         next.round_start())));
  }
  next.clear_ready_parents();
  return next;
}

bool has_usable_success(const job_context& context, const job_entry& join,
                        size_t position, const Run& member) {
  const auto& record = join.record;
  if (join.mark_of(position) != parent_mark::left_over
      || !follows_rounds(record, member) || is_of_earlier_round(record, member))
    return join.mark_of(position) != parent_mark::none;
  auto next = next_workflow_time(context, member, member.planned_at());
  const auto& parent = context.jobs.graph().parents_of(join.id).at(position);
  auto renewal
    = round_end_of(schedules_above(context, parent), record.round_start());
  // A daily success still serves a later run of an hourly parent. And parents
  // that overrun their periods might never succeed in one round.
  return renewal > next || renewal == no_further_time || context.now >= next;
}

std::vector<Run> find_partners(const job_context& context, const Run& run) {
  std::vector<Run> partners;
  const auto& join = *context.jobs.find(run.job());
  // These must not get the data, or clean the directory, of another day.
  if (run.has_backfill() || run.has_retried_at()
      || handles_failure(join.trigger))
    return partners;
  const auto& parents = context.jobs.graph().parents_of(join.id);
  const auto* workflow = context.workflows.find(run.workflow());
  auto takes_latest = workflow != nullptr && workflow->starts_midway();
  for (size_t i = 0; i < parents.size(); ++i)
    if ((takes_latest || join.mark_of(i) != parent_mark::none)
        && !is_in_workflow(context, parents[i], run))
      if (auto partner = partner_of(context, join.record, parents[i], run))
        partners.push_back(std::move(*partner));
  return partners;
}

} // namespace agora::jobs
