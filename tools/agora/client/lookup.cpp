// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/lookup.hpp"

#include "runtime/contract/task_names.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/client_credentials.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "tools/agora/output/framework_views.hpp"
#include "runtime/base/short_id.hpp"
#include "tools/agora/client/history_client.hpp"

#include <limits>
#include <utility>

namespace agora {

namespace {

// "FRAMEWORK/TASK" if the user has written such a thing, "TASK" otherwise.
template <class Task>
std::string id_text(const Task& task, bool with_framework) {
  return with_framework
           ? task.framework_id().value() + "/" + task.task_id().value()
           : task.task_id().value();
}

template <class Tasks>
auto pick_task(const std::string& text, const Tasks& tasks,
               const std::string& kind)
  -> result<std::decay_t<decltype(*tasks.begin())>> {
  auto with_framework = text.find('/') != std::string::npos;
  std::vector<std::string> ids;
  size_t exact = 0;
  for (const auto& task : tasks) {
    ids.push_back(id_text(task, with_framework));
    exact += ids.back() == text ? 1 : 0;
  }
  if (exact > 1)
    return fail(errc::conflict, "several frameworks have a task \"" + text
                                  + "\"; write FRAMEWORK/TASK");
  auto found = find_id(text, ids, kind);
  if (!found)
    return found.error();
  return tasks[static_cast<int>(*found)];
}

/// Tasks by their very id, of one framework or of any, described in full.
result<session::TaskList> tasks_by_id(cluster_client& cluster,
                                      const std::string& framework,
                                      const std::string& task) {
  session::ToolRequest request;
  auto& query = *request.mutable_get_tasks();
  query.mutable_task_id()->set_value(task);
  if (!framework.empty())
    query.mutable_framework_id()->set_value(framework);
  query.set_ended(true);
  query.set_with_info(true);
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return answer.error();
  return std::move(*answer->mutable_tasks());
}

/// By TASK or FRAMEWORK/TASK, both in full; there may be none.
result<session::TaskList> named_tasks(cluster_client& cluster,
                                      const std::string& text, decltype(&tasks_by_id) source) {
  auto found = source(cluster, "", text);
  auto slash = text.find('/');
  if (!found || !found->tasks().empty() || slash == std::string::npos)
    return found;
  return source(cluster, text.substr(0, slash), text.substr(slash + 1));
}

} // namespace

result<session::FrameworkSummary> find_framework(cluster_client& cluster,
                                                 const std::string& text,
                                                 const std::string& tenant) {
  session::ToolRequest request;
  request.mutable_get_frameworks()->set_ended(true);
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return answer.error();
  if (!tenant.empty()) {
    auto top = find_managed(answer->frameworks(), tenant, "tenant");
    if (!top)
      return top;
    *answer->mutable_frameworks()
      = subtree_of(answer->frameworks(), top->info().id().value());
  }
  for (const auto& path : {tenant + "/" + text, text})
    if (auto managed = find_managed(answer->frameworks(), path, {}))
      return managed;
  const auto& frameworks = answer->frameworks().frameworks();
  std::vector<std::string> ids;
  std::vector<int> named;
  for (int i = 0; i < frameworks.size(); ++i) {
    ids.push_back(frameworks[i].info().id().value());
    if (frameworks[i].info().name() == text && frameworks[i].state() != "ended")
      named.push_back(i);
  }
  // A tenant can give its frameworks any name, so the others come first.
  auto is_in_tenant = [&](int i) {
    return std::ranges::any_of(frameworks, [&](const auto& one) {
      const auto& declared = one.lineage().declaration();
      return declared.has_tenancy() && one.state() != "ended"
             && is_within_role(scope_of(frameworks[i].info()), declared.role());
    });
  };
  if (!std::ranges::all_of(named, is_in_tenant))
    std::erase_if(named, is_in_tenant);
  if (named.size() == 1)
    return frameworks[named.front()];
  if (named.size() > 1) {
    std::string which;
    for (auto i : named)
      which += (which.empty() ? "" : ", ") + ids[static_cast<size_t>(i)];
    return fail(errc::conflict, "\"" + text + "\" is the name of "
                                  + std::to_string(named.size())
                                  + " frameworks: say which one, " + which);
  }
  auto found = find_id(text, ids, "framework");
  if (!found)
    return found.error();
  return frameworks[static_cast<int>(*found)];
}

result<session::FrameworkList> living_frameworks(cluster_client& cluster) {
  session::ToolRequest request;
  request.mutable_get_frameworks();
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return std::move(answer.error());
  return std::move(*answer->mutable_frameworks());
}

result<session::FrameworkSummary> find_tenant(cluster_client& cluster,
                                              const std::string& path) {
  auto all = living_frameworks(cluster);
  return all ? find_managed(*all, path, "tenant") : all.error();
}

result<session::StateList> framework_state(cluster_client& cluster,
                                           const v1::FrameworkID& framework,
                                           session::ListState list) {
  session::ToolRequest request;
  auto& query = *request.mutable_get_framework_state();
  *query.mutable_framework_id() = framework;
  *query.mutable_list() = std::move(list);
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return std::move(answer.error());
  return std::move(*answer->mutable_framework_state());
}

result<session::AgentSummary> find_agent(cluster_client& cluster,
                                         const std::string& text) {
  return planning::find_agent(calls_of(cluster), text);
}

result<session::TaskSummary> find_task(cluster_client& cluster,
                                       const std::string& text) {
  // First what is there by this very id, however many tasks there are.
  auto named = named_tasks(cluster, text, tasks_by_id);
  if (!named)
    return named.error();
  if (!named->tasks().empty())
    return pick_task(text, named->tasks(), "task");
  // Before abbreviations, or a forgotten "job.1" would mean "job.10".
  auto recorded = named_tasks(cluster, text, recorded_tasks);
  if (recorded && !recorded->tasks().empty())
    return pick_task(text, recorded->tasks(), "task");
  session::ToolRequest all;
  all.mutable_get_tasks()->set_ended(true);
  all.mutable_get_tasks()->set_limit(std::numeric_limits<uint32_t>::max());
  auto answer = cluster.ask(std::move(all));
  if (!answer)
    return answer.error();
  // One that was not looked at may be meant as well.
  if (answer->tasks().truncated())
    return fail(errc::not_found,
                "there is no task \"" + text
                  + "\", and there are too many to look for ids that begin "
                    "so; write its whole id");
  auto found = pick_task(text, answer->tasks().tasks(), "task");
  if (!found && !recorded && code_of(found.error()) == errc::not_found)
    return fail(errc::not_found, text_of(found.error()) + "; the history was not searched: " + text_of(recorded.error()));
  if (!found)
    return found;
  // Otherwise "db" would hit /dbadmin, although there is a /shop/db.
  if (match_task(text, found->task_id().value()) == name_match::abbreviation)
    for (const auto& other : answer->tasks().tasks())
      if (const auto& id = other.task_id().value();
          match_task(text, id) == name_match::last_part)
        return fail(errc::invalid_argument,
                    "\"" + text + "\" is ambiguous; write "
                      + origin_of_task(id).path + " or "
                      + found->task_id().value());
  auto full = tasks_by_id(cluster, found->framework_id().value(),
                          found->task_id().value());
  if (!full)
    return full.error();
  return pick_task(text, full->tasks(), "task");
}

result<session::TaskSummary> find_task_of(cluster_client& cluster,
                                          const std::string& tenant,
                                          const std::string& text) {
  auto task = find_task(cluster, text);
  if (!task || tenant.empty())
    return task;
  auto owner = find_tenant(cluster, tenant);
  // A tenant need not have a scheduler, and its token sees only its own tasks.
  if (!owner && uses_tls())
    if (auto who = own_principal(cluster); who && who->role() == tenant)
      return task;
  if (!owner)
    return owner.error();
  session::ToolRequest request;
  auto& query = *request.mutable_get_tasks();
  *query.mutable_framework_id() = task->framework_id();
  *query.mutable_task_id() = task->task_id();
  query.set_ended(true);
  query.set_within_role(owner->lineage().declaration().role());
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return answer.error();
  if (!answer->tasks().tasks().empty())
    return task;
  // The master remembers few ended tasks, and the history has the others.
  if (!task->has_info()) {
    history::Query recorded;
    recorded.set_framework_id(task->framework_id().value());
    recorded.set_task_id(task->task_id().value());
    recorded.set_role(owner->lineage().declaration().role());
    recorded.set_limit(1);
    if (auto found = ask_history(cluster, recorded);
        found && !found->events().empty())
      return task;
  }
  return fail(errc::not_found,
              "tenant " + tenant + " has no task " + task->task_id().value());
}

result<session::Orphan> find_orphan(cluster_client& cluster,
                                    const std::string& text) {
  session::ToolRequest request;
  request.mutable_get_orphans();
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return answer.error();
  return pick_task(text, answer->orphans().orphans(), "orphan");
}

result<session::Principal> own_principal(cluster_client& cluster) {
  session::ToolRequest request;
  request.mutable_check_token();
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return answer.error();
  return answer->token().principal();
}

} // namespace agora
