// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/master/stored_tasks.hpp"

#include "actors/mesos_api/protocol/v1_views.hpp"
#include "runtime/security/private_values.hpp"
#include "storage/cluster/format/state_keys.hpp"
#include "storage/cluster/format/status_history.hpp"

#include <cmath>
#include <vector>

namespace agora::mesos {

namespace {

/// Tasks whose states are read together.
constexpr size_t tasks_per_batch = 2048;

/// Builds tasks in messages that are used again, which saves most allocations.
class task_builder {
public:
  v1::Task& build(cluster::TaskRecord& record, v1::TaskState state,
                  const std::string& statuses) {
    task_.Clear();
    task_.set_name(record.name());
    task_.mutable_task_id()->set_value(record.task_id());
    task_.mutable_framework_id()->set_value(record.framework_id());
    task_.mutable_agent_id()->set_value(record.agent_id());
    if (!record.executor_id().empty())
      task_.mutable_executor_id()->set_value(record.executor_id());
    task_.set_state(state);
    task_.mutable_resources()->Swap(record.mutable_resources());
    for (auto& resource : *task_.mutable_resources())
      resource.mutable_allocation_info()->set_role(record.role());
    read_statuses(statuses, task_);
    info_.ParseFromString(record.task_info());
    take_info(info_, task_);
    return task_;
  }

private:
  v1::Task task_;
  v1::TaskInfo info_;
};

/// @param field The record's serialized Info. Empty if either is damaged.
template <class Info, class Record>
std::string without_private_info(std::string_view bytes,
                                 std::string* (Record::*field)()) {
  Record record;
  Info info;
  if (!record.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))
      || !info.ParseFromString(*(record.*field)()))
    return {};
  hide_private_values(info);
  info.SerializeToString((record.*field)());
  return record.SerializeAsString();
}

} // namespace

void stored_tasks::hide_values() {
  records_ = [whole = std::move(records_)](std::string_view first,
                                           const store_visitor& visitor) {
    return whole(first, [&](std::string_view key, std::string_view value) {
      if (key.starts_with(state_keys::tasks)
          || key.starts_with(state_keys::ended_tasks))
        return visitor(key, without_private_info<v1::TaskInfo>(
                              value, &cluster::TaskRecord::mutable_task_info));
      if (key.starts_with(state_keys::executors))
        return visitor(key,
                       without_private_info<v1::ExecutorInfo>(
                         value, &cluster::ExecutorRecord::mutable_description));
      return visitor(key, value);
    });
  };
}

status reader_left() {
  return fail(errc::session_lost, "the client is gone");
}

template <class Record, class Visitor>
status stored_tasks::scan(std::string_view prefix, std::string_view first,
                          Visitor visitor) const {
  Record record;
  status damaged;
  auto bad = records_(first, [&](std::string_view key, std::string_view value) {
    if (!key.starts_with(prefix))
      return visit::stop;
    if (!record.ParseFromArray(value.data(), static_cast<int>(value.size())))
      damaged = fail(errc::store_corrupt,
                     "the record " + std::string{key} + " cannot be parsed");
    return !damaged && visitor(key, record) ? visit::more : visit::stop;
  });
  return bad ? bad : damaged;
}

status stored_tasks::scan_tasks(const std::string& scope,
                                const record_visitor& visitor) const {
  auto tasks = std::string{state_keys::tasks} + scope;
  auto states = std::string{state_keys::task_states} + scope;
  // A task has a state record of the same name, unless it is untouched. Both
  // lists are in one order, so a batch of states is read ahead of the tasks.
  std::vector<std::pair<std::string, std::string>> batch(tasks_per_batch);
  size_t filled = batch.size();
  size_t next = filled;
  auto keep_state = [&](std::string_view key, std::string_view value) {
    if (!key.starts_with(states))
      return visit::stop;
    batch[filled].first = key.substr(states.size());
    batch[filled].second = value;
    return ++filled < batch.size() ? visit::more : visit::stop;
  };
  status bad;
  auto failed
    = records_(tasks, [&](std::string_view key, std::string_view value) {
        if (!key.starts_with(tasks))
          return visit::stop;
        auto name = key.substr(tasks.size());
        if (next == batch.size()) {
          filled = next = 0;
          bad = records_(states + std::string{name}, keep_state);
          if (bad)
            return visit::stop;
        }
        std::string_view state;
        if (next < filled && batch[next].first == name)
          state = batch[next++].second;
        auto stopped = visitor(value, state);
        if (!stopped)
          return visit::more;
        bad
          = fail(code_of(stopped), std::string{key} + ": " + text_of(stopped));
        return visit::stop;
      });
  return failed ? failed : bad;
}

status stored_tasks::for_each_record(const std::string& framework,
                                     const record_visitor& visitor) const {
  return shows(framework) ? scan_tasks(framework + "/", visitor) : status{};
}

status stored_tasks::for_each_task(const std::string& framework,
                                   const task_visitor& visitor) const {
  task_builder builder;
  cluster::TaskRecord record;
  cluster::TaskStateRecord state;
  auto build
    = [&](std::string_view task_bytes, std::string_view state_bytes) -> status {
    if (!record.ParseFromArray(task_bytes.data(),
                               static_cast<int>(task_bytes.size()))
        || !state.ParseFromArray(state_bytes.data(),
                                 static_cast<int>(state_bytes.size())))
      return fail(errc::store_corrupt, "its records cannot be parsed");
    auto& task = builder.build(
      record, state.has_state() ? state.state() : v1::TASK_STAGING,
      state.status());
    return !shows(record.framework_id()) || visitor(task, record.launched_ns())
             ? status{}
             : reader_left();
  };
  return scan_tasks(framework.empty() ? framework : framework + "/", build);
}

status stored_tasks::for_each_ended_task(const task_visitor& visitor) const {
  task_builder builder;
  auto goes_on = true;
  auto bad = scan<cluster::TaskRecord>(
    state_keys::ended_tasks, state_keys::ended_tasks,
    [&](std::string_view, cluster::TaskRecord& record) {
      return goes_on = !shows(record.framework_id())
                       || visitor(
                         builder.build(record, record.state(), record.status()),
                         record.launched_ns());
    });
  return goes_on ? bad : reader_left();
}

status stored_tasks::undo_later_ends(session::FrameworkList& list) const {
  std::set<std::string> ended;
  auto bad = scan<cluster::FrameworkRecord>(
    state_keys::frameworks, state_keys::frameworks,
    [&](std::string_view, const cluster::FrameworkRecord& record) {
      if (record.state() == cluster::FRAMEWORK_ENDED)
        ended.insert(record.framework_id());
      return true;
    });
  for (auto& one : *list.mutable_frameworks())
    if (one.state() == "ended" && !ended.contains(one.info().id().value()))
      one.set_state("disconnected");
  return bad;
}

result<v1::master::Response::GetExecutors> stored_tasks::executors() const {
  v1::master::Response::GetExecutors list;
  if (auto bad = scan<cluster::ExecutorRecord>(
        state_keys::executors, state_keys::executors,
        [&](std::string_view, const cluster::ExecutorRecord& record) {
          if (!shows(record.framework_id()))
            return true;
          auto& executor = *list.add_executors();
          executor.mutable_agent_id()->set_value(record.agent_id());
          auto& info = *executor.mutable_executor_info();
          info.ParseFromString(record.description());
          info.mutable_executor_id()->set_value(record.executor_id());
          info.mutable_framework_id()->set_value(record.framework_id());
          *info.mutable_resources() = record.resources();
          for (auto& resource : *info.mutable_resources())
            resource.mutable_allocation_info()->set_role(record.role());
          return true;
        }))
    return bad;
  return list;
}

result<v1::node::Operations> stored_tasks::operations() const {
  v1::node::Operations list;
  if (auto bad = scan<cluster::OperationRecord>(
        state_keys::operations, state_keys::operations,
        [&](std::string_view, const cluster::OperationRecord& record) {
          if (!shows(record.framework_id()))
            return true;
          auto& operation = *list.add_operations();
          operation.mutable_framework_id()->set_value(record.framework_id());
          operation.mutable_agent_id()->set_value(
            record.status().agent_id().value());
          *operation.mutable_info()->mutable_id()
            = record.status().operation_id();
          *operation.mutable_latest_status() = record.status();
          *operation.add_statuses() = record.status();
          operation.mutable_uuid()->set_value(record.status().uuid().value());
          return true;
        }))
    return bad;
  return list;
}

void scalar_sums::add(const wire_resources& list, int64_t times) {
  for (const auto& resource : list)
    if (resource.has_scalar())
      thousandths_[resource.name()]
        += times * std::llround(resource.scalar().value() * 1000);
}

wire_resources scalar_sums::to_wire() const {
  std::map<std::string, double> amounts;
  for (const auto& [name, sum] : thousandths_)
    amounts[name] = static_cast<double>(sum) / 1000;
  wire_resources list;
  append_scalars(amounts, list);
  return list;
}

} // namespace agora::mesos
