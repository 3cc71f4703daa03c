// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/runs/history_trimmer.hpp"

#include "actors/frameworks/job/runs/workflow_lifecycle.hpp"
#include "actors/frameworks/job/state/workflow_queries.hpp"

namespace agora::jobs {

namespace {

/// After a correction of the clock, only its record keeps a time that has run
/// early from running again.
bool is_erasable(const job_context& context, const Run& run) {
  return !is_in_flight(context, run.workflow())
         && (run.trigger() != Run::SCHEDULE
             || run.planned_at()
                  <= context.jobs.find(run.job())->record.planned_until());
}

/// History that filled the state would keep new runs from starting.
bool has_excess_history(const job_context& context) {
  constexpr size_t divisor = 8;
  // Its own, and its workflow's.
  constexpr size_t keys_per_run = 2;
  auto most = context.commits.budget().limit();
  return context.history_bytes()
           > std::min(context.limits.history_bytes, most.bytes / divisor)
         || context.runs.all().size() - context.runs.active().size()
              > most.keys / (divisor * keys_per_run);
}

} // namespace

void history_trimmer::trim(const job_entry& job) {
  auto& runs = context_.runs;
  const auto& ended = runs.of_job(job.id).ended;
  auto excess = std::ssize(ended) - std::max<ptrdiff_t>(job.history, 1);
  if (excess <= 0)
    return;
  // A long run stays until a newer one ends, or nobody could read its result.
  auto newest_end = runs.all().at(*ended.rbegin()).record().ended_at();
  for (auto next = ended.begin(); excess > 0; --excess)
    if (auto run = runs.all().at(*next++).record();
        is_erasable(context_, run)
        && (run.ended_at() <= newest_end || run.ended_at() > context_.now))
      runs.erase(run.number());
}

void history_trimmer::trim_total() {
  constexpr timestamp search_pause = 5'000;
  while (has_excess_history(context_)
         && std::abs(context_.now - searched_at_) >= search_pause)
    if (!erase_one())
      searched_at_ = context_.now;
}

bool history_trimmer::erase_one() {
  // A small state may hold fewer runs than there are jobs, and a client that
  // waits must still find its run's result.
  constexpr timestamp reading_time = 60'000;
  auto keeps_results
    = context_.history_bytes() <= context_.limits.history_bytes;
  auto& runs = context_.runs;
  for (const auto& [count, job] : runs.longest_histories())
    for (auto number : runs.of_job(job).ended)
      if (auto run = runs.all().at(number).record();
          is_erasable(context_, run)
          && !(keeps_results && count == 1
               && std::abs(context_.now - run.ended_at()) < reading_time)) {
        runs.erase(number);
        review_workflows(context_);
        return true;
      }
  return false;
}

} // namespace agora::jobs
