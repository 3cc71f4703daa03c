// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/instance.hpp"

#include <algorithm>

namespace agora::service {

bool instance::is_running() const {
  return std::ranges::all_of(record.tasks(), [](const auto& task) {
    return task.state() == v1::TASK_RUNNING
           || task.state() == v1::TASK_FINISHED;
  });
}

std::optional<bool> instance::healthy() const {
  std::optional<bool> all;
  auto complete = true;
  for (const auto& task : record.tasks()) {
    if (!task.has_health_check() || task.state() == v1::TASK_FINISHED)
      continue;
    if (task.has_healthy() && !task.healthy())
      return false;
    complete = complete && task.has_healthy();
    all = true;
  }
  return complete ? all : std::nullopt;
}

bool instance::is_available() const {
  return is_running() && may_serve();
}

timestamp instance::ready_at() const {
  auto at = record.started_at();
  for (const auto& task : record.tasks())
    at = std::max(at, task.last_success());
  return at;
}

bool instance::has_worked() const {
  return record.has_started_at() && !record.has_trial()
         && !record.awaits_answer() && record.ready_statuses().empty()
         && std::ranges::all_of(record.tasks(), [](const auto& task) {
              return !task.has_health_check() || task.has_first_success();
            });
}

bool instance::may_serve() const {
  return !record.stopping() && !record.unsubscribed()
         && record.ready_statuses().empty()
         && std::ranges::all_of(record.tasks(), [this](const auto& task) {
              auto ran = task.state() == v1::TASK_RUNNING
                         || (task.state() == v1::TASK_UNREACHABLE
                             && record.has_started_at());
              return task.state() == v1::TASK_FINISHED
                     || (ran && (!task.has_health_check() || task.healthy()));
            });
}

bool instance::is_active(const UnreachableStrategy& strategy,
                         timestamp now) const {
  return !record.stopping()
         && (!is_unreachable() || strategy.disabled()
             || now < record.unreachable_at()
                        + milliseconds_of(strategy.inactive_after_seconds()));
}

std::set<uint32_t> free_numbers(const App& app, const instance_map& instances,
                                timestamp now) {
  std::set<uint32_t> numbers;
  for (uint32_t number = 0; number < app.instances(); ++number)
    numbers.insert(numbers.end(), number);
  for (const auto& [id, one] : instances)
    if (one.record.stopping() || one.is_active(app.unreachable_strategy(), now))
      numbers.erase(one.record.number());
  return numbers;
}

} // namespace agora::service
