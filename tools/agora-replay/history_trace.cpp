// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-replay/history_trace.hpp"

#include <algorithm>
#include <cmath>

namespace agora::load {

namespace {

bool holds_room(const history::Event& task) {
  return task.state() == v1::TASK_STAGING || task.state() == v1::TASK_STARTING
         || task.state() == v1::TASK_RUNNING
         || task.state() == v1::TASK_KILLING;
}

} // namespace

resources resources_of(const history::Amounts& amounts) {
  auto milli = [](double value) {
    return std::llround(value * 1000);
  };
  auto made = resources::of_milli(milli(amounts.cpus()), milli(amounts.mem()),
                                  milli(amounts.disk()));
  if (auto gpus = resources::of(
        "gpus", resource_value{scalar_amount::of_milli(milli(amounts.gpus()))}))
    made += *gpus;
  return made;
}

void history_trace::take_event(const history::Event& event) {
  auto [known, is_last]
    = ends_.try_emplace({event.framework_id(), event.task_id()});
  if (event.action() == "launched" || event.action() == "adopted")
    add(event, event.time_ns());
  // A task ends when it first becomes unreachable, or it would count beside its
  // replacement. One that still runs has evidently not been replaced.
  else if (!holds_room(event) && (is_last || known->second))
    known->second = event.time_ns();
}

void history_trace::take_running(const history::Event& last) {
  if (holds_room(last))
    add(last, since_ns_);
}

void history_trace::add(const history::Event& task, int64_t start_ns) {
  auto ticks = [this](int64_t ns) {
    return std::chrono::nanoseconds{ns - since_ns_} / trace_.tick;
  };
  auto known = ends_.extract({task.framework_id(), task.task_id()});
  auto end_ns = known ? known.mapped() : std::nullopt;
  const auto& held = task.resources();
  auto amount = resources_of(held);
  if (amount.empty())
    return;
  task_owner owner{task.role(), task.job(), !task.app().empty()};
  if (owner.id.empty())
    owner.id = owner.is_app ? task.app() : task.framework_id();
  auto [shape, is_new] = shape_numbers_.try_emplace(
    {{held.cpus(), held.mem(), held.disk(), held.gpus()}, owner.is_app},
    trace_.shapes.size());
  if (is_new)
    trace_.shapes.push_back({amount, owner.is_app});
  auto run_time = ticks(end_ns.value_or(until_ns_)) - ticks(start_ns);
  tasks_.emplace_back(
    trace_job{.submitted = ticks(start_ns),
              .run_time = owner.is_app && !end_ns ? -1 : run_time,
              .processors = 1,
              .shape = shape->second},
    std::move(owner));
}

std::pair<job_trace, std::vector<task_owner>> history_trace::finish() && {
  // Of the tasks that run at the start, small ones must not split the room
  // that the large ones had.
  std::ranges::stable_sort(tasks_, {}, [this](const auto& task) {
    const auto& amount = trace_.shapes[task.first.shape].amount;
    return std::pair{task.first.submitted, -amount.scalar("cpus").milli()};
  });
  std::vector<task_owner> owners;
  for (auto& [job, owner] : tasks_) {
    trace_.jobs.push_back(job);
    owners.push_back(std::move(owner));
  }
  return {std::move(trace_), std::move(owners)};
}

} // namespace agora::load
