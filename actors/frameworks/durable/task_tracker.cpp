// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/durable/task_tracker.hpp"

#include "actors/frameworks/durable/task_codec.hpp"
#include "actors/frameworks/kit/launch_evidence.hpp"
#include "actors/frameworks/kit/reconcile_batch.hpp"

#include <spdlog/fmt/fmt.h>

namespace agora::durable {

namespace {

using v1::TaskStatus;

/// Between the questions about a task whose state is in doubt.
constexpr kit::timestamp review_pause = 5'000;
/// For an update that is probably on its way.
constexpr kit::timestamp update_pause = 1'000;

std::string task_key(const std::string& name) {
  return std::string{task_prefix} + name;
}

task_report report_of(const TaskRecord& record, const TaskStatus& update) {
  const auto& ports = record.launch().ports();
  return {record.name(),
          record.launch().host(),
          {ports.begin(), ports.end()},
          update};
}

task_outcome outcome_of(const TaskRecord& record, const TaskStatus& update) {
  auto state = update.state();
  if (state == v1::TASK_FINISHED)
    return task_outcome::finished;
  if (record.killing())
    return task_outcome::killed;
  if (auto reason = update.reason();
      reason == TaskStatus::REASON_AGENT_DRAINING
      || reason == TaskStatus::REASON_AGENT_RESTARTED
      || reason == TaskStatus::REASON_CONTAINER_PREEMPTED)
    return task_outcome::lost;
  if (state == v1::TASK_FAILED || state == v1::TASK_ERROR
      || (state == v1::TASK_KILLED && update.has_healthy()
          && !update.healthy()))
    return task_outcome::failed;
  // Reconciliation hides whether an operator or a drain has killed it.
  return state == v1::TASK_KILLED
             && update.reason() != TaskStatus::REASON_RECONCILIATION
           ? task_outcome::killed
           : task_outcome::lost;
}

TaskStatus end_of_waiting(const TaskRecord& record) {
  TaskStatus made;
  made.set_state(record.killing() ? v1::TASK_KILLED : v1::TASK_UNKNOWN);
  made.set_message(
    record.killing()
      ? "it was killed before it started"
      : "it may have run after the backup that the cluster was restored from");
  return made;
}

} // namespace

task_tracker::task_tracker(const std::string& role, uint64_t seed,
                           state_writer& state, const kit::timestamp& now)
  : state_(state),
    now_(now),
    queue_(role, seed, state.commits(), now, [this](const TaskRecord& placed) {
      save(placed);
      set_review(tasks_.at(placed.name()), now_ + review_pause);
    }) {
  // nop
}

bool task_tracker::load(const std::string& key, const std::string& value) {
  TaskRecord record;
  if (!record.ParseFromString(value) || key != task_key(record.name())
      || !is_readable(record))
    return false;
  last_number_ = std::max(last_number_, record.number());
  auto& one = tasks_[record.name()];
  one.record = std::move(record);
  if (one.record.has_launch())
    queue_.add(one.record);
  else
    set_review(one, 0);
  return true;
}

void task_tracker::resume(const v1::scheduler::Event::Subscribed& what) {
  generation_ = std::max(generation_, what.generation());
  queue_.subscribed(what);
  // This also finds the tasks that were given up before their kill was sent.
  state_.commits().call(calls::reconcile());
  for (auto& [name, one] : tasks_)
    if (one.record.has_launch())
      set_review(one, now_ + update_pause);
}

status task_tracker::add(const task& what) {
  auto record = record_of(what);
  if (!record)
    return record.error();
  if (tasks_.contains(what.name))
    return fail(errc::conflict, "task " + what.name + " has not ended yet");
  record->set_number(++last_number_);
  if (what.delay.count() > 0)
    record->set_not_before(now_ + what.delay.count());
  record->set_generation(generation_);
  if (auto bad = state_.check(task_key(what.name), record->ByteSizeLong()))
    return bad;
  save(*record);
  auto& one = tasks_[what.name] = {std::move(*record)};
  if (one.record.has_not_before())
    set_review(one, one.record.not_before());
  else
    queue_.add(one.record);
  return {};
}

status task_tracker::kill(const std::string& name) {
  auto found = tasks_.find(name);
  if (found == tasks_.end())
    return {};
  if (auto bad = state_.check(task_key(name), std::nullopt))
    return bad;
  auto& record = found->second.record;
  record.set_killing(true);
  save(record);
  if (!record.has_launch())
    queue_.remove(record);
  set_review(found->second, now_);
  return {};
}

std::optional<task_report> task_tracker::find(const std::string& name) const {
  auto found = tasks_.find(name);
  if (found == tasks_.end())
    return std::nullopt;
  const auto& launch = found->second.record.launch();
  TaskStatus known;
  known.mutable_task_id()->set_value(launch.task_id());
  known.mutable_agent_id()->set_value(launch.agent_id());
  known.set_state(launch.started() ? v1::TASK_RUNNING : v1::TASK_STAGING);
  if (launch.has_unreachable_since())
    known.set_state(v1::TASK_UNREACHABLE);
  if (found->second.record.killing())
    known.set_state(v1::TASK_KILLING);
  return report_of(found->second.record, known);
}

void task_tracker::take_update(const TaskStatus& update, scheduler& user) {
  const auto& id = update.task_id().value();
  auto has_ended
    = is_terminal(update.state()) || update.state() == v1::TASK_UNKNOWN;
  auto is_unreachable = update.state() == v1::TASK_UNREACHABLE;
  auto found = tasks_.find(id.substr(0, id.rfind('.')));
  if (found == tasks_.end() || found->second.record.launch().task_id() != id) {
    if (!has_ended && !is_unreachable)
      send_kill(id);
  } else if (has_ended) {
    take_end(found->second, update, user);
  } else if (is_unreachable) {
    take_unreachable(found->second, update, user);
  } else {
    take_live(found->second, update, user);
  }
  if (!update.uuid().empty())
    state_.commits().call(calls::acknowledge(update));
}

void task_tracker::take_live(entry& one, const TaskStatus& update,
                             scheduler& user) {
  if (one.record.launch().has_unreachable_since()) {
    one.record.mutable_launch()->clear_unreachable_since();
    save(one.record);
  }
  if (!one.record.killing() && !one.failed_since)
    set_review(one, std::nullopt);
  if (update.state() != v1::TASK_RUNNING || one.record.launch().started())
    return;
  state_.transact([&] {
    one.record.mutable_launch()->set_started(true);
    save(one.record);
    user.task_started(report_of(one.record, update));
  });
}

/// Only an answer of the master ends the wait, never the clock alone: the task
/// may have returned while this scheduler was cut off.
void task_tracker::take_unreachable(entry& one, const TaskStatus& update,
                                    scheduler& user) {
  if (!one.record.launch().has_unreachable_since()) {
    one.record.mutable_launch()->set_unreachable_since(now_);
    save(one.record);
  }
  auto since = std::min(one.record.launch().unreachable_since(), now_);
  if (auto left = one.record.lost_after_ms() - (now_ - since); left > 0)
    return set_review(one, now_ + std::min(left, review_pause));
  end(one, update, user);
  send_kill(update.task_id().value());
}

void task_tracker::take_end(entry& one, const TaskStatus& update,
                            scheduler& user) {
  auto& record = one.record;
  // Reconciliation hides the cause of a failure, which the original update has.
  if (update.reason() == TaskStatus::REASON_RECONCILIATION
      && update.uuid().empty()
      && (update.state() == v1::TASK_FAILED
          || update.state() == v1::TASK_KILLED)) {
    auto since = one.failed_since.value_or(now_);
    one.failed_since = since;
    if (now_ < since + update_pause)
      return set_review(one, since + update_pause);
  }
  if (!kit::proves_no_start(update) || record.launch().started())
    return end(one, update, user);
  if (one.drops > 0)
    last_failure_ = record.name() + " was not started: " + update.message();
  queue_.remove(record);
  record.clear_launch();
  save(record);
  // The pause grows from nothing to 25 s.
  set_review(one, now_ + (kit::timestamp{100} << one.drops) - 100);
  one.drops = std::min(one.drops + 1, 8);
}

void task_tracker::end(entry& one, const TaskStatus& update, scheduler& user) {
  auto report = report_of(one.record, update);
  auto outcome = outcome_of(one.record, update);
  ++totals_.ended.at(static_cast<size_t>(outcome));
  if (outcome == task_outcome::failed)
    last_failure_ = report.name + ": " + update.message();
  set_review(one, std::nullopt);
  queue_.remove(one.record);
  tasks_.erase(report.name);
  state_.transact([&] {
    state_.write(task_key(report.name), std::nullopt);
    user.task_ended(report, outcome);
  });
}

void task_tracker::review(scheduler& user) {
  // Callbacks may make further tasks due; those wait for the next call.
  const std::vector due(reviews_.begin(), reviews_.lower_bound({now_ + 1, ""}));
  if (due.empty())
    return;
  kit::reconcile_batch batch{state_.commits()};
  for (const auto& [at, name] : due) {
    auto& one = tasks_.at(name);
    auto& record = one.record;
    if (record.has_launch()) {
      if (record.killing())
        send_kill(record.launch().task_id());
      batch.ask(record.launch().task_id(), record.launch().agent_id());
      set_review(one, now_ + review_pause);
    } else if (record.killing() || record.generation() < generation_) {
      end(one, end_of_waiting(record), user);
    } else if (now_ < record.not_before()) {
      set_review(one, record.not_before());
    } else {
      queue_.add(record);
      set_review(one, std::nullopt);
    }
  }
  batch.flush();
}

std::optional<kit::timestamp> task_tracker::next_review() const {
  auto next = queue_.next_deadline();
  if (reviews_.empty())
    return next;
  return std::min(reviews_.begin()->first, next.value_or(INT64_MAX));
}

task_counts task_tracker::counts() const {
  auto all = totals_;
  for (const auto& [name, one] : tasks_) {
    ++(one.record.has_launch() ? all.placed : all.waiting);
    all.unreachable += one.record.launch().has_unreachable_since() ? 1 : 0;
  }
  return all;
}

std::vector<std::string> task_tracker::explain() const {
  auto all = counts();
  auto lines = queue_.explain();
  lines.insert(lines.begin(),
               fmt::format("tasks: {} waiting, {} placed, {} unreachable",
                           all.waiting, all.placed, all.unreachable));
  if (!last_failure_.empty())
    lines.push_back("last failure: task " + last_failure_);
  return lines;
}

void task_tracker::save(const TaskRecord& record) {
  state_.write(task_key(record.name()), record.SerializeAsString());
}

void task_tracker::set_review(entry& one, std::optional<kit::timestamp> at) {
  if (auto before = std::exchange(one.review_at, at))
    reviews_.erase({*before, one.record.name()});
  if (at)
    reviews_.emplace(*at, one.record.name());
}

void task_tracker::send_kill(const std::string& id) {
  v1::TaskID target;
  target.set_value(id);
  state_.commits().call(calls::kill(target));
}

} // namespace agora::durable
