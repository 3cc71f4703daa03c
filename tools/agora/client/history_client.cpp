// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/history_client.hpp"

#include "actors/scheduler/scheduler_calls.hpp"

#include <map>

namespace agora {

namespace {

session::TaskSummary task_of_event(const history::Event& last) {
  session::TaskSummary task;
  task.mutable_task_id()->set_value(last.task_id());
  task.set_name(last.name());
  task.mutable_framework_id()->set_value(last.framework_id());
  task.mutable_agent_id()->set_value(last.agent_id());
  task.set_agent_hostname(last.hostname());
  if (!last.executor_id().empty())
    task.mutable_executor_id()->set_value(last.executor_id());
  const auto& held = last.resources();
  for (const auto& [name, amount] :
       std::map<std::string, double>{{"cpus", held.cpus()},
                                     {"mem", held.mem()},
                                     {"disk", held.disk()},
                                     {"gpus", held.gpus()}})
    if (amount > 0)
      *task.add_resources() = calls::scalar(name, amount);
  task.set_launched_ns(last.time_ns() - last.age_ns());
  if (last.has_kill_cause())
    task.mutable_kill_cause()->set_kind(last.kill_cause());
  if (!last.principal().empty())
    task.mutable_kill_cause()->set_requester(last.principal());
  auto& latest = *task.mutable_status();
  *latest.mutable_task_id() = task.task_id();
  if (last.has_reason())
    latest.set_reason(last.reason());
  if (last.has_message())
    latest.set_message(last.message());
  if (calls::is_terminal(last.state()))
    task.set_ended_ns(last.time_ns());
  else
    latest.set_message("its end is in a gap of the history");
  task.set_state(task.has_ended_ns() ? last.state() : v1::TASK_UNKNOWN);
  latest.set_state(task.state());
  return task;
}

} // namespace

result<history::Answer> ask_history(cluster_client& cluster,
                                    history::Query query) {
  history::Answer all;
  auto join = [&](const history::Answer& page) {
    // Each page has the gaps of the whole query.
    all.clear_gaps();
    all.clear_next();
    all.MergeFrom(page);
    return status{};
  };
  if (auto failed
      = read_history_pages(calls_of(cluster), std::move(query), join))
    return failed;
  return all;
}

result<session::TaskList> recorded_tasks(cluster_client& cluster,
                                         const std::string& framework,
                                         const std::string& task) {
  session::TaskList list;
  if (task.empty())
    return list;
  history::Query query;
  query.set_task_id(task);
  if (!framework.empty())
    query.set_framework_id(framework);
  query.add_kinds(history::Event::TASK);
  query.set_limit(framework.empty() ? 1'000 : 2);
  auto found = ask_history(cluster, query);
  if (!found)
    return found.error();
  std::map<std::string, history::Event> newest;
  for (const auto& event : found->events()) {
    auto& last = newest.try_emplace(event.framework_id(), event).first->second;
    // Of over 1,000 tasks that end at once, some ends lack the description.
    if (!last.has_launch_index()) {
      last.set_name(event.name());
      *last.mutable_resources() = event.resources();
      last.set_age_ns(last.time_ns() - event.time_ns() + event.age_ns());
      if (event.has_launch_index())
        last.set_launch_index(event.launch_index());
    } else if (!last.has_age_ns() && event.has_age_ns()) {
      last.set_age_ns(last.time_ns() - event.time_ns() + event.age_ns());
    }
  }
  for (const auto& entry : newest)
    *list.add_tasks() = task_of_event(entry.second);
  return list;
}

void add_ended_tasks(cluster_client& cluster, const std::string& path,
                     int64_t since_ns, session::TaskList& list) {
  std::set<std::string> known;
  for (const auto& task : list.tasks())
    known.insert(task.task_id().value());
  for (auto field :
       {&history::Query::mutable_app, &history::Query::mutable_job})
    for (const auto* suffix : {"", "/"}) {
      history::Query query;
      *(query.*field)() = path + suffix;
      query.set_since_ns(since_ns);
      query.add_kinds(history::Event::TASK);
      query.set_limit(5'000);
      if (auto found = ask_history(cluster, query))
        for (const auto& event : found->events())
          if (auto task = task_of_event(event);
              task.has_ended_ns() && known.insert(event.task_id()).second)
            *list.add_tasks() = std::move(task);
    }
}

} // namespace agora
