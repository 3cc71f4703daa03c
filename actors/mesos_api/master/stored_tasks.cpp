// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/master/stored_tasks.hpp"

#include "actors/mesos_api/protocol/v1_views.hpp"
#include "storage/cluster/format/state_keys.hpp"
#include "storage/cluster/format/status_history.hpp"

#include <google/protobuf/io/coded_stream.h>

#include <cmath>
#include <vector>

namespace agora::mesos {

namespace {

/// Tasks whose states are read together.
constexpr size_t tasks_per_batch = 2048;

/// A serialized TaskInfo without its leading name, ids and resources, which the
/// task's record has too.
std::string_view details_of_info(std::string_view info) {
  constexpr uint32_t length_delimited = 2;
  google::protobuf::io::CodedInputStream in{
    reinterpret_cast<const uint8_t*>(info.data()),
    static_cast<int>(info.size())};
  for (;;) {
    auto rest = info.substr(static_cast<size_t>(in.CurrentPosition()));
    auto tag = in.ReadTag();
    int bytes = 0;
    if (tag >> 3U > v1::TaskInfo::kResourcesFieldNumber
        || (tag & 7U) != length_delimited || !in.ReadVarintSizeAsInt(&bytes)
        || !in.Skip(bytes))
      return rest;
  }
}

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
    auto details = details_of_info(record.task_info());
    info_.ParseFromArray(details.data(), static_cast<int>(details.size()));
    take_info(info_, task_);
    return task_;
  }

private:
  v1::Task task_;
  v1::TaskInfo info_;
};

status reader_left() {
  return fail(errc::session_lost, "the client is gone");
}

} // namespace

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

status stored_tasks::for_each_task(const std::string& framework,
                                   const task_visitor& visitor) const {
  auto scope = framework.empty() ? framework : framework + "/";
  auto tasks = std::string{state_keys::tasks} + scope;
  auto states = std::string{state_keys::task_states} + scope;
  // A task has a state record of the same name, unless it is untouched. Both
  // lists are in one order, so a batch of states is read ahead of the tasks.
  std::vector<std::pair<std::string, cluster::TaskStateRecord>> batch(
    tasks_per_batch);
  size_t filled = batch.size();
  size_t next = filled;
  status bad;
  auto state_of
    = [&](std::string_view name) -> const cluster::TaskStateRecord* {
    if (next == batch.size()) {
      filled = next = 0;
      bad = scan<cluster::TaskStateRecord>(
        states, states + std::string{name},
        [&](std::string_view key, cluster::TaskStateRecord& record) {
          batch[filled].first = key.substr(states.size());
          batch[filled].second.Swap(&record);
          return ++filled < batch.size();
        });
    }
    return next < filled && batch[next].first == name ? &batch[next++].second
                                                      : nullptr;
  };
  task_builder builder;
  auto failed = scan<cluster::TaskRecord>(
    tasks, tasks, [&](std::string_view key, cluster::TaskRecord& record) {
      const auto* state = state_of(key.substr(tasks.size()));
      auto& task = state != nullptr
                     ? builder.build(record, state->state(), state->status())
                     : builder.build(record, v1::TASK_STAGING, {});
      if (!bad && shows(record.framework_id())
          && !visitor(task, record.launched_ns()))
        bad = reader_left();
      return !bad;
    });
  return failed ? failed : bad;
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

void scalar_sums::add(const wire_resources& list) {
  for (const auto& resource : list)
    if (resource.has_scalar())
      thousandths_[resource.name()]
        += std::llround(resource.scalar().value() * 1000);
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
