// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/api/cluster_api.hpp"
#include "actors/web/master_routes.hpp"
#include "actors/web/summaries.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/contract/task_names.hpp"
#include "runtime/security/project_access.hpp"
#include "runtime/validation/task_states.hpp"

namespace agora::web {

namespace {

constexpr int64_t task_rows_default = 1000;
constexpr int64_t task_rows_limit = 10'000;

/// Counts the tasks that match a query, and keeps the newest of them.
class task_selection {
public:
  task_selection(const exchange& asked, size_t limit)
    : text_(ascii_lower(asked.query("search"))),
      framework_(asked.query("framework_id")),
      state_(asked.query("state")),
      app_(asked.query("app")),
      active_first_(asked.query("active_first") == "true"),
      limit_(limit) {
    // nop
  }

  /// `Task` is a v1::Task or a TaskSummary.
  /// @returns the row to fill in; null if the task is not kept.
  template <class Task>
  session::TaskSummary* add(const Task& task, int64_t launched_ns) {
    if ((!framework_.empty() && framework_ != task.framework_id().value())
        || !matches(task.state())
        || !is_named(task.task_id().value(), task.name()))
      return nullptr;
    ++total;
    const std::pair rank{active_first_ && !is_terminal(task.state()),
                         launched_ns};
    if (rows.size() == limit_) {
      if (rank <= rows.rbegin()->first)
        return nullptr;
      rows.erase(std::prev(rows.end()));
    }
    return &rows.emplace(rank, session::TaskSummary{})->second;
  }

  int64_t total = 0;
  /// By whether a task is put first, and then by launch, the newest first.
  std::multimap<std::pair<bool, int64_t>, session::TaskSummary, std::greater<>>
    rows;

private:
  bool contains(const std::string& name) const {
    return text_.empty() || ascii_lower(name).find(text_) != std::string::npos;
  }

  bool is_named(const std::string& id, const std::string& name) const {
    if (text_.empty() && app_.empty())
      return true;
    auto origin = origin_of_task(id, name);
    return (app_.empty() || app_ == origin.path)
           && (contains(id) || contains(name) || contains(origin.path)
               || contains(origin.short_name));
  }

  bool matches(v1::TaskState state) const {
    if (state_ == "failed")
      return is_terminal(state) && state != v1::TASK_FINISHED
             && state != v1::TASK_KILLED;
    return state_.empty() || is_terminal(state) == (state_ == "ended");
  }

  std::string text_;
  std::string framework_;
  std::string state_;
  std::string app_;
  bool active_first_;
  size_t limit_;
};

/// The master has an index for these, and few tasks match.
status select_by_id(master_reader& reader, const exchange& asked,
                    task_selection& selection) {
  auto response = ask_twin(reader, asked, "listTasks",
                           {{"ended", "true"},
                            {"agent_id", asked.query("agent_id")},
                            {"framework_id", asked.query("framework_id")},
                            {"task_id", asked.query("task_id")}});
  if (!response)
    return response.error();
  for (const auto& task : response->tasks().tasks())
    if (auto* row = selection.add(task, task.launched_ns()))
      *row = task;
  return {};
}

/// Reads the stored state, so that the master does not wait for the search.
/// The twin cannot serve here: it cuts its list before the newest are chosen.
status select_by_scan(master_reader& reader, const exchange& asked,
                      task_selection& selection) {
  auto frozen = reader.freeze();
  if (!frozen)
    return frozen.error();
  auto visit = [&](const v1::Task& task, int64_t launched_ns) {
    if (auto* row = selection.add(task, launched_ns)) {
      row->set_name(task.name());
      row->set_state(task.state());
      *row->mutable_task_id() = task.task_id();
      *row->mutable_framework_id() = task.framework_id();
      *row->mutable_agent_id() = task.agent_id();
      *row->mutable_executor_id() = task.executor_id();
      *row->mutable_resources() = task.resources();
      if (!task.statuses().empty())
        *row->mutable_status() = *task.statuses().rbegin();
    }
    return asked.reply->is_open();
  };
  auto bad = frozen->for_each_task(asked.query("framework_id"), visit);
  return bad ? bad : frozen->for_each_ended_task(visit);
}

/// Stored tasks have only the ids of their agents.
status add_host_names(master_reader& reader, task_selection& selection) {
  std::map<std::string, std::string> hosts;
  session::GetAgents query;
  query.set_gone(true);
  for (const auto& [rank, task] : selection.rows)
    if (hosts.try_emplace(task.agent_id().value()).second)
      *query.add_only() = task.agent_id();
  if (hosts.empty())
    return {};
  auto found = reader.list(&session::ToolRequest::mutable_get_agents, query,
                           &session::ToolResponse::mutable_agents);
  if (!found)
    return found.error();
  for (const auto& agent : found->agents())
    hosts[agent.info().id().value()] = agent.info().hostname();
  for (auto& [rank, task] : selection.rows)
    task.set_agent_hostname(hosts[task.agent_id().value()]);
  return {};
}

void write_task_row(json_stream& out, const session::TaskSummary& task,
                    int64_t launched_ns) {
  out.object().key("id").text(task.task_id().value());
  out.key("name").text(task.name());
  auto origin = origin_of(task);
  out.key("short_name").text(origin.short_name);
  auto is_own = origin.of == task_origin::kind::other;
  out.key("app").text(is_own ? "" : origin.path);
  if (is_own && !origin.path.empty())
    out.key("path").text(origin.path);
  if (origin.of == task_origin::kind::job)
    out.key("run").text(origin.part_of);
  out.key("hostname").text(task.agent_hostname());
  out.key("framework_id").text(task.framework_id().value());
  out.key("agent_id").text(task.agent_id().value());
  out.key("executor_id").text(task.executor_id().value());
  out.key("state").text(v1::TaskState_Name(task.state()));
  out.key("ended").boolean(is_terminal(task.state()));
  out.key("launched").number(to_seconds(launched_ns));
  out.key("updated").number(task.status().timestamp());
  out.key("message").text(task.status().message());
  for (const auto& label : task.status().labels().labels())
    if (label.key() == gpu_label)
      out.key("gpus").text(label.value());
  if (task.status().has_healthy())
    out.key("healthy").boolean(task.status().healthy());
  if (task.has_kill_cause()) {
    const auto& cause = task.kill_cause();
    out.key("kill_cause")
      .text(ascii_lower(session::KillCause::Kind_Name(cause.kind())));
    out.key("kill_requester").text(cause.requester());
    out.key("kill_message").text(cause.message());
  }
  if (task.has_preemptible())
    out.key("preemptible")
      .object()
      .key("priority")
      .integer(task.preemptible().priority())
      .end();
  if (task.preemptible().on_lent_room())
    out.key("on_lent_room").boolean(true);
  if (task.has_gang()) {
    out.key("gang").object().key("id").text(task.gang().id());
    out.key("rank").integer(task.gang().rank());
    out.key("size").integer(task.gang().size()).end();
  }
  write_scalars(out, "resources", task.resources());
  out.end();
}

} // namespace

status summarize_tasks(master_reader& reader, const exchange& asked,
                       json_stream& out) {
  auto limit = asked.number("limit", task_rows_default, 1);
  if (!limit)
    return limit.error();
  if (auto state = asked.query("state"); !state.empty() && state != "active"
                                         && state != "ended"
                                         && state != "failed")
    return fail(errc::invalid_argument,
                "state must be active, ended or failed");
  task_selection selection{
    asked, static_cast<size_t>(std::min(*limit, task_rows_limit))};
  // A scan of the stored state cannot be limited to a project.
  auto has_id = !asked.query("agent_id").empty()
                || !asked.query("task_id").empty() || project_of(asked.who());
  if (auto bad
      = (has_id ? select_by_id : select_by_scan)(reader, asked, selection))
    return bad;
  if (auto bad = has_id ? status{} : add_host_names(reader, selection))
    return bad;
  out.key("total").integer(selection.total).key("tasks").array();
  for (const auto& [rank, task] : selection.rows)
    write_task_row(out, task, rank.second);
  out.end();
  return {};
}

} // namespace agora::web
