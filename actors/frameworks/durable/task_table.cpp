// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/durable/task_table.hpp"

#include "actors/frameworks/durable/task_codec.hpp"
#include "actors/frameworks/kit/reconcile_batch.hpp"
#include "actors/frameworks/kit/task_end.hpp"

#include <spdlog/fmt/fmt.h>

namespace agora::durable {

namespace {

using v1::TaskStatus;

/// Between the questions about a task that is being killed or is unreachable.
constexpr kit::timestamp review_pause = 5'000;
/// For the update of a kill that the last scheduler may have sent.
constexpr kit::timestamp repeated_kill_pause = 1'000;

std::string name_in(const std::string& task_id) {
  return task_id.substr(0, task_id.rfind('.'));
}

std::string task_key(const std::string& name) {
  return std::string{task_prefix} + name;
}

task_report report_of(const TaskRecord& record, const TaskStatus& update) {
  const auto& ports = record.launch().ports();
  return {record.name(),
          record.launch().host(),
          {ports.begin(), ports.end()},
          update,
          record.launch().has_healthy()
            ? std::optional{record.launch().healthy()}
            : std::nullopt};
}

task_outcome outcome_of(const TaskRecord& record, const TaskStatus& update) {
  auto how = kit::classify_end(update);
  if (how == kit::task_end::finished)
    return task_outcome::finished;
  if (record.killing() || how == kit::task_end::killed)
    return task_outcome::killed;
  return how == kit::task_end::failed ? task_outcome::failed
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

task_table::task_table(const std::string& role, uint64_t seed,
                       state_writer& state, const kit::timestamp& now)
  : task_tracker(state.commits(), now),
    state_(state),
    now_(now),
    queue_(role, seed, state.commits(), now, [this](const TaskRecord& placed) {
      save(placed);
      doubt(placed.launch().task_id());
    }) {
  // nop
}

bool task_table::load(const std::string& key, const std::string& value) {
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
    reviews_.set(one.record.name(), 0);
  return true;
}

void task_table::resume(const v1::scheduler::Event::Subscribed& what,
                        scheduler& user) {
  user_ = &user;
  generation_ = std::max(generation_, what.generation());
  queue_.home_region
    = what.master_info().domain().fault_domain().region().name();
  queue_.subscribed();
  task_tracker::resume();
}

void task_table::doubt_stored_tasks() {
  for (const auto& [name, one] : tasks_)
    if (one.record.has_launch() && one.record.killing())
      reviews_.set(name, now_ + repeated_kill_pause);
    else if (one.record.has_launch())
      doubt(one.record.launch().task_id());
}

status task_table::add(const task& what) {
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
    reviews_.set(what.name, one.record.not_before());
  else
    queue_.add(one.record);
  return {};
}

status task_table::kill(const std::string& name) {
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
  reviews_.set(name, now_);
  return {};
}

std::optional<task_report> task_table::find(const std::string& name) const {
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

std::optional<task_table::stored_task>
task_table::find_task(const std::string& id) const {
  auto found = tasks_.find(name_in(id));
  if (found == tasks_.end() || found->second.record.launch().task_id() != id)
    return std::nullopt;
  const auto& launch = found->second.record.launch();
  return stored_task{launch.agent_id(), launch.started()};
}

bool task_table::apply(const TaskStatus& update) {
  const auto& id = update.task_id().value();
  auto found = tasks_.find(name_in(id));
  if (found == tasks_.end() || found->second.record.launch().task_id() != id)
    return false;
  if (kit::has_ended(update.state()))
    take_end(found->second, update);
  else if (update.state() == v1::TASK_UNREACHABLE)
    take_unreachable(found->second.record, update);
  else
    take_live(found->second.record, update);
  return true;
}

void task_table::take_live(TaskRecord& record, const TaskStatus& update) {
  if (record.launch().has_unreachable_since()) {
    record.mutable_launch()->clear_unreachable_since();
    save(record);
  }
  if (!record.killing())
    reviews_.set(record.name(), std::nullopt);
  if (update.state() != v1::TASK_RUNNING)
    return;
  auto& launch = *record.mutable_launch();
  if (!launch.started())
    state_.transact([&] {
      launch.set_started(true);
      save(record);
      user_->task_started(report_of(record, update));
    });
  // Reconciliation may answer with a result that is older than the last update.
  auto& checked_at = tasks_.at(record.name()).checked_at;
  if (!update.has_healthy() || update.timestamp() < checked_at)
    return;
  checked_at = update.timestamp();
  if (!launch.has_healthy() || launch.healthy() != update.healthy())
    state_.transact([&] {
      launch.set_healthy(update.healthy());
      save(record);
      user_->task_health_changed(report_of(record, update));
    });
}

/// Only an answer of the master ends the wait, never the clock alone: the task
/// may have returned while this scheduler was cut off.
void task_table::take_unreachable(TaskRecord& record,
                                  const TaskStatus& update) {
  if (!record.launch().has_unreachable_since()) {
    record.mutable_launch()->set_unreachable_since(now_);
    save(record);
  }
  auto since = std::min(record.launch().unreachable_since(), now_);
  if (auto left = record.lost_after_ms() - (now_ - since); left > 0)
    return reviews_.set(record.name(), now_ + std::min(left, review_pause));
  end(record, update);
  send_kill(update.task_id().value());
}

void task_table::take_end(entry& one, const TaskStatus& update) {
  auto& record = one.record;
  if (kit::classify_end(update) != kit::task_end::never_started
      || record.launch().started())
    return end(record, update);
  if (one.drops > 0)
    last_failure_ = record.name() + " was not started: " + update.message();
  queue_.remove(record);
  record.clear_launch();
  save(record);
  // The pause grows from nothing to 25 s.
  reviews_.set(record.name(), now_ + (kit::timestamp{100} << one.drops) - 100);
  one.drops = std::min(one.drops + 1, 8);
}

void task_table::end(const TaskRecord& record, const TaskStatus& update) {
  auto report = report_of(record, update);
  auto outcome = outcome_of(record, update);
  ++totals_.ended.at(static_cast<size_t>(outcome));
  if (outcome == task_outcome::failed)
    last_failure_ = report.name + ": " + update.message();
  reviews_.set(report.name, std::nullopt);
  queue_.remove(record);
  tasks_.erase(report.name);
  state_.transact([&] {
    state_.write(task_key(report.name), std::nullopt);
    user_->task_ended(report, outcome);
  });
}

void task_table::review() {
  reconcile_if_due();
  // Callbacks may make further tasks due; those wait for the next call.
  std::vector<std::string> due;
  reviews_.take_due(now_, due);
  if (due.empty())
    return;
  kit::reconcile_batch batch{state_.commits()};
  for (const auto& name : due) {
    auto& record = tasks_.at(name).record;
    if (record.has_launch()) {
      if (record.killing())
        send_kill(record.launch().task_id());
      batch.ask(record.launch().task_id(), record.launch().agent_id());
      reviews_.set(name, now_ + review_pause);
    } else if (record.killing() || record.generation() < generation_) {
      end(record, end_of_waiting(record));
    } else if (now_ < record.not_before()) {
      reviews_.set(name, record.not_before());
    } else {
      queue_.add(record);
    }
  }
  batch.flush();
}

std::optional<kit::timestamp> task_table::next_review() const {
  return kit::earliest(
    {reviews_.next(), next_deadline(), queue_.next_deadline()});
}

task_counts task_table::counts() const {
  auto all = totals_;
  for (const auto& [name, one] : tasks_) {
    ++(one.record.has_launch() ? all.placed : all.waiting);
    all.unreachable += one.record.launch().has_unreachable_since() ? 1 : 0;
  }
  return all;
}

std::vector<std::string> task_table::explain() const {
  auto all = counts();
  auto lines = queue_.explain();
  lines.insert(lines.begin(),
               fmt::format("tasks: {} waiting, {} placed, {} unreachable",
                           all.waiting, all.placed, all.unreachable));
  if (!last_failure_.empty())
    lines.push_back("last failure: task " + last_failure_);
  return lines;
}

void task_table::save(const TaskRecord& record) {
  state_.write(task_key(record.name()), record.SerializeAsString());
}

} // namespace agora::durable
