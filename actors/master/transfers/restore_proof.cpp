// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/transfers/restore_proof.hpp"

#include "storage/cluster/transfers/transfer_rules.hpp"

namespace agora {

namespace {

/// One crash may be that of a client which has started before its database.
constexpr int proof_failures_limit = 3;
/// A server takes a moment to find that it cannot read its files.
constexpr std::chrono::seconds proof_run{5};
/// Twice the longest launch delay that an app has by default.
constexpr std::chrono::minutes proof_start_wait{10};

bool has_failed_check(const task_record* task) {
  auto latest = task->latest_status();
  return latest.has_healthy() && !latest.healthy();
}

bool works_on_data(const task_record* task) {
  if (task->state != v1::TASK_RUNNING)
    return false;
  if (auto latest = task->latest_status(); latest.has_healthy())
    return latest.healthy();
  v1::TaskInfo info;
  info.ParseFromString(task->task_info);
  return !info.has_health_check();
}

} // namespace

void restore_proof::take_end(const transfer_record& transfer,
                             const task_record& task) {
  if ((task.state != v1::TASK_FAILED && !has_failed_check(&task))
      || task.amount
           .intersected(reservations_with(task.agent->total, transfer.to))
           .empty())
    return;
  ++failures_;
  last_failure_ = task.latest_status().message();
  works_since_.reset();
}

std::optional<status> restore_proof::judge(const agent_record& target,
                                           const transfer_record& transfer,
                                           const task_record* loader,
                                           std::chrono::nanoseconds age) {
  auto failed = [](const std::string& why) {
    return fail(errc::conflict, why);
  };
  if (loader != nullptr && loader->state == v1::TASK_FINISHED)
    return status{};
  if (loader != nullptr && loader->terminal())
    return failed("the dump was not loaded: "
                  + loader->latest_status().message());
  if (age.count() > transfer.stored.proof_ns())
    return failed("the restored data has not worked within the timeout");
  if (loader != nullptr)
    return {};
  if (failures_ >= proof_failures_limit)
    return failed("the app fails on the new volumes: " + last_failure_);
  if (transfer.stored.proof() == cluster::Transfer::LOAD) {
    if (age > proof_start_wait)
      return failed("no task has come to load the dump");
    return {};
  }
  auto users
    = tasks_using(target, reservations_with(target.total, transfer.to));
  if (!users.empty() && std::ranges::all_of(users, works_on_data))
    works_since_ = works_since_.value_or(age);
  else
    works_since_.reset();
  // Beside a user that crashes, the others work during each of its pauses.
  if (works_since_ && age - *works_since_ >= proof_run * (1 + failures_))
    return status{};
  if (age <= proof_start_wait)
    return {};
  if (std::ranges::any_of(users, has_failed_check)
      || (users.empty() && failures_ > 0))
    return failed("the app has not become healthy on the new volumes");
  // The app was stopped meanwhile, which says nothing against the data.
  return users.empty() ? std::optional{status{}} : std::nullopt;
}

} // namespace agora
