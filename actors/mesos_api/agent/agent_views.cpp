// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/agent/agent_views.hpp"

#include "actors/mesos_api/protocol/legacy_json.hpp"
#include "actors/mesos_api/protocol/v1_views.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/process/container_names.hpp"
#include "runtime/resources/resource_metrics.hpp"
#include "runtime/validation/mesos_rules.hpp"
#include "runtime/validation/task_states.hpp"

#include <algorithm>

namespace agora::mesos {

namespace {

using agent_response = v1::agent::Response;
using viewed_task = session::AgentView::Task;

struct executor_entry {
  session::AgentView::Executor executor;
  std::vector<const viewed_task*> tasks;

  /// With those of its tasks that have not ended.
  wire_resources used() const {
    auto all = executor.info().resources();
    for (const auto* task : tasks)
      if (!is_terminal(task->summary().state()))
        all.MergeFrom(task->summary().resources());
    return all;
  }
};

/// By framework and id.
using executor_entries
  = std::map<std::pair<std::string, std::string>, executor_entry>;

executor_entries executors_of(const session::AgentView& view) {
  executor_entries all;
  for (const auto& executor : view.executors())
    all[{executor.info().framework_id().value(),
         executor.info().executor_id().value()}]
      .executor
      = executor;
  for (const auto& task : view.tasks()) {
    const auto& summary = task.summary();
    const auto& id = summary.has_executor_id() ? summary.executor_id().value()
                                               : summary.task_id().value();
    auto& entry = all[{summary.framework_id().value(), id}];
    entry.tasks.push_back(&task);
    if (entry.executor.sandbox().empty()) {
      entry.executor.set_sandbox(task.sandbox());
      entry.executor.set_container(task.container());
    }
    if (entry.executor.has_info())
      continue;
    auto& info = *entry.executor.mutable_info();
    info.mutable_executor_id()->set_value(id);
    *info.mutable_framework_id() = summary.framework_id();
    info.set_name("Command Executor (Task: " + id + ")");

    *info.mutable_command() = summary.info().command();
  }
  return all;
}

void fill(const session::AgentView& view, agent_response::GetTasks& out) {
  for (const auto& task : view.tasks()) {
    auto* waiting_or_launched = task.launched() ? out.mutable_launched_tasks()
                                                : out.mutable_queued_tasks();
    *(is_terminal(task.summary().state()) ? out.mutable_terminated_tasks()
                                          : waiting_or_launched)
       ->Add()
      = to_task(task.summary());
  }
}

void fill(const session::AgentView& view, agent_response::GetExecutors& out) {
  for (const auto& [key, entry] : executors_of(view))
    *out.add_executors()->mutable_executor_info() = entry.executor.info();
}

void fill(const session::AgentView& view, agent_response::GetFrameworks& out) {
  for (const auto& info : view.frameworks())
    strip_extensions(*out.add_frameworks()->mutable_framework_info() = info);
}

using containers_by_id
  = std::map<std::string, const session::ContainerSummary*>;

containers_by_id index_of(const session::ContainerList& usage) {
  containers_by_id all;
  for (const auto& one : usage.containers())
    all[one.id()] = &one;
  return all;
}

v1::ContainerID container_id_of(const std::string& key) {
  v1::ContainerID id;
  auto* level = &id;
  auto rest = key;
  for (size_t at = 0; (at = rest.rfind(nested_mark)) != std::string::npos;
       rest.resize(at)) {
    level->set_value(rest.substr(at + nested_mark.size()));
    level = level->mutable_parent();
  }
  level->set_value(rest);
  return id;
}

void add_usage(const v1::ResourceStatistics& part,
               v1::ResourceStatistics& sum) {
  sum.set_cpus_user_time_secs(sum.cpus_user_time_secs()
                              + part.cpus_user_time_secs());
  sum.set_cpus_system_time_secs(sum.cpus_system_time_secs()
                                + part.cpus_system_time_secs());
  sum.set_mem_total_bytes(sum.mem_total_bytes() + part.mem_total_bytes());
  sum.set_mem_rss_bytes(sum.mem_rss_bytes() + part.mem_rss_bytes());
  sum.set_mem_cache_bytes(sum.mem_cache_bytes() + part.mem_cache_bytes());
  sum.set_processes(sum.processes() + part.processes());
  sum.set_threads(sum.threads() + part.threads());
}

/// Where there is no limit, Mesos gives the request.
v1::ResourceStatistics statistics_of(const executor_entry& entry,
                                     const containers_by_id& usage) {
  auto amounts = resource_metrics(entry.used(), {});
  v1::ResourceStatistics statistics;
  statistics.set_timestamp(
    to_seconds(to_nanoseconds(std::chrono::system_clock::now())));
  statistics.set_cpus_limit(amounts["cpus_total"]);
  statistics.set_mem_limit_bytes(
    static_cast<uint64_t>(amounts["mem_total"] * 1024 * 1024));
  auto is_group = entry.executor.info().type() == v1::ExecutorInfo::DEFAULT;
  if (auto own = usage.find(entry.executor.container());
      own != usage.end() && !is_group)
    statistics.MergeFrom(own->second->statistics());
  for (const auto* task : entry.tasks)
    if (auto part = usage.find(task->container());
        part != usage.end() && is_group)
      add_usage(part->second->statistics(), statistics);
  return statistics;
}

void write_executor(json_stream& out, const executor_entry& entry) {
  const auto& info = entry.executor.info();
  out.object().key("id").text(info.executor_id().value());
  out.key("name")
    .text(info.name())
    .key("source")
    .text(info.executor_id().value());
  out.key("container").text(entry.executor.container());
  out.key("directory").text(entry.executor.sandbox());
  write_resources(out.key("resources"), entry.used());
  if (info.has_labels())
    write_messages(out.key("labels"), info.labels().labels());
  auto add_tasks = [&](const char* key, bool ended, bool launched) {
    out.key(key).array();
    for (const auto* task : entry.tasks)
      if (is_terminal(task->summary().state()) == ended
          && (ended || task->launched() == launched))
        write_task(out, to_task(task->summary()));
    out.end();
  };
  add_tasks("tasks", false, true);
  add_tasks("queued_tasks", false, false);
  add_tasks("completed_tasks", true, true);
  out.end();
}

} // namespace

bool read_agent_view(v1::agent::Call::Type type, const session::AgentView& view,
                     agent_response& response) {
  using call = v1::agent::Call;
  switch (type) {
    case call::GET_STATE:
      fill(view, *response.mutable_get_state()->mutable_get_tasks());
      fill(view, *response.mutable_get_state()->mutable_get_executors());
      fill(view, *response.mutable_get_state()->mutable_get_frameworks());
      return true;
    case call::GET_TASKS:
      fill(view, *response.mutable_get_tasks());
      return true;
    case call::GET_EXECUTORS:
      fill(view, *response.mutable_get_executors());
      return true;
    case call::GET_FRAMEWORKS:
      fill(view, *response.mutable_get_frameworks());
      return true;
    case call::GET_AGENT:
      *response.mutable_get_agent()->mutable_agent_info() = view.info();
      return true;
    case call::GET_OPERATIONS: // The masters apply all of them.
      response.mutable_get_operations();
      return true;
    case call::GET_RESOURCE_PROVIDERS:
      response.mutable_get_resource_providers();
      return true;
    default:
      return false;
  }
}

void add_agent_state(json_stream& out, const session::AgentView& view) {
  add_agent_info(out, view.info());
  out.key("pid").text("slave(1)@" + view.info().hostname() + ":"
                      + std::to_string(view.info().port()));
  add_total_resources(out, view.info().resources());
  auto executors = executors_of(view);
  out.key("frameworks").array();
  for (const auto& info : view.frameworks()) {
    add_framework_info(out.object(), info);
    out.key("executors").array();
    for (auto at = executors.lower_bound({info.id().value(), ""});
         at != executors.end() && at->first.first == info.id().value(); ++at)
      write_executor(out, at->second);
    out.end().key("completed_executors").array().end().end();
  }
  out.end().key("completed_frameworks").array().end();
}

void list_containers(const session::AgentView& view,
                     const session::ContainerList& usage, bool nested,
                     agent_response::GetContainers& out) {
  auto unlisted = index_of(usage);
  for (const auto& [key, entry] : executors_of(view)) {
    auto& container = *out.add_containers();
    *container.mutable_framework_id() = entry.executor.info().framework_id();
    *container.mutable_executor_id() = entry.executor.info().executor_id();
    container.set_executor_name(entry.executor.info().name());
    container.mutable_container_id()->set_value(entry.executor.container());
    *container.mutable_resource_statistics() = statistics_of(entry, unlisted);
    if (auto own = unlisted.extract(entry.executor.container());
        own && own.mapped()->has_pid())
      container.mutable_container_status()->set_executor_pid(
        own.mapped()->pid());
  }
  for (const auto& [id, one] : nested ? unlisted : containers_by_id{}) {
    if (one->state() == "ended")
      continue;
    auto& container = *out.add_containers();
    container.mutable_framework_id()->set_value(one->framework_id());
    *container.mutable_container_id() = container_id_of(id);
    if (one->has_statistics())
      *container.mutable_resource_statistics() = one->statistics();
  }
}

std::vector<metric> container_metrics(const session::ContainerList& usage) {
  std::vector<metric> all;
  for (const auto& one : usage.containers()) {
    const auto& used = one.statistics();
    auto add
      = [&](bool is_known, const char* name, const char* help, auto value) {
          if (is_known && one.state() == "running")
            all.push_back({std::string{"agora_container_"} + name,
                           help,
                           static_cast<double>(value),
                           {{"container", one.id()},
                            {"framework", one.framework_id()},
                            {"task", one.task_id()},
                            {"executor", one.executor_id()}}});
        };
    add(used.has_cpus_user_time_secs(), "cpu_seconds_total",
        "User and system CPU time.",
        used.cpus_user_time_secs() + used.cpus_system_time_secs());
    add(used.has_cpus_throttled_time_secs(), "cpu_throttled_seconds_total",
        "Time spent waiting at the CPU limit.",
        used.cpus_throttled_time_secs());
    add(used.has_mem_total_bytes(), "memory_bytes",
        "Memory, with the page cache.", used.mem_total_bytes());
    add(used.has_mem_rss_bytes(), "memory_rss_bytes", "Anonymous memory.",
        used.mem_rss_bytes());
    add(used.has_mem_limit_bytes(), "memory_limit_bytes", "The enforced limit.",
        used.mem_limit_bytes());
    add(used.has_threads(), "threads", "Threads of all processes.",
        used.threads());
    add(used.has_disk_used_bytes(), "disk_bytes", "Disk use at the last scan.",
        used.disk_used_bytes());
  }
  std::ranges::stable_sort(all, {}, &metric::name);
  return all;
}

void write_containers(json_stream& out, const session::AgentView& view,
                      const session::ContainerList& usage) {
  auto by_id = index_of(usage);
  out.array();
  for (const auto& [key, entry] : executors_of(view)) {
    const auto& info = entry.executor.info();
    out.object()
      .key("framework_id")
      .text(key.first)
      .key("executor_id")
      .text(key.second);
    out.key("executor_name")
      .text(info.name())
      .key("source")
      .text(info.executor_id().value());
    out.key("container_id").text(entry.executor.container());
    out.key("statistics").message(statistics_of(entry, by_id)).end();
  }
  out.end();
}

metric_values agent_metrics(const session::AgentView& view) {
  metric_values values{{"slave/registered", view.attached() ? 1 : 0},
                       {"slave/impaired", view.problem().empty() ? 0 : 1},
                       {"slave/frameworks_active", view.frameworks_size()}};
  for (const std::string name :
       {"tasks_staging", "tasks_starting", "tasks_running", "tasks_killing",
        "executors_registering", "executors_running"})
    values["slave/" + name] = 0;
  wire_resources used;
  for (const auto& executor : view.executors()) {
    ++values[executor.subscribed() ? "slave/executors_running"
                                   : "slave/executors_registering"];
    used.MergeFrom(executor.info().resources());
  }
  for (const auto& task : view.tasks())
    if (auto state = task.summary().state(); !is_terminal(state)) {
      ++values["slave/tasks_"
               + ascii_lower(v1::TaskState_Name(state).substr(5))];
      used.MergeFrom(task.summary().resources());
    }
  for (const auto& [name, value] :
       resource_metrics(view.info().resources(), used))
    values["slave/" + name] = value;
  return values;
}

} // namespace agora::mesos
