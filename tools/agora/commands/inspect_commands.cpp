// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/inspect_commands.hpp"

#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/observer.hpp"
#include "tools/agora/client/task_lookup.hpp"
#include "tools/agora/commands/sharing/nesting_commands.hpp"
#include "tools/agora/output/framework_views.hpp"

#include <cstdio>

namespace agora {

namespace {

using session::ToolRequest;
using session::ToolResponse;

// Asks, picks a part of the answer, and shows it.
template <class Pick>
tool_exit show(const tool_settings& settings, cluster_client& cluster,
               ToolRequest request, Pick pick) {
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return report(answer.error());
  const auto& part = pick(*answer);
  return observed(cluster, settings.json()
                             ? print_json(part)
                             : print_text(view_of(part, style_of(settings))));
}

// What the log tells.
template <class Pick>
tool_exit show(const tool_settings& settings, ToolRequest request, Pick pick) {
  auto cluster = observer(settings);
  return show(settings, cluster, std::move(request), pick);
}

// What only a master knows that leads.
template <class Pick>
tool_exit show_of_leader(const tool_settings& settings, ToolRequest request,
                         Pick pick) {
  cluster_client cluster{settings.masters, settings.timeout};
  return show(settings, cluster, std::move(request), pick);
}

// Only the log knows them. The status is shown even if that does not answer.
void add_diverged_masters(cluster_client& cluster, session::ClusterStatus& to) {
  ToolRequest request;
  request.mutable_get_masters();
  if (auto answer = cluster.ask(std::move(request)))
    for (const auto& master : answer->masters().masters())
      if (master.has_divergence())
        *to.add_diverged_masters() = master;
}

} // namespace

tool_exit show_status(const tool_settings& settings) {
  auto cluster = observer(settings);
  ToolRequest request;
  request.mutable_get_status();
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return report(answer.error());
  auto& found = *answer->mutable_status();
  auto master = cluster.answered_by();
  add_diverged_masters(cluster, found);
  return observed(cluster, settings.json()
                             ? print_json(found)
                             : print_text(view_of(found, master,
                                                  style_of(settings))));
}

tool_exit show_agents(const tool_settings& settings, bool gone) {
  ToolRequest request;
  request.mutable_get_agents()->set_gone(gone);
  return show(settings, std::move(request), [](const ToolResponse& answer) {
    return answer.agents();
  });
}

result<session::FrameworkList> frameworks_in_view(const tool_settings& settings,
                                                  cluster_client& cluster,
                                                  bool ended) {
  ToolRequest request;
  request.mutable_get_frameworks()->set_ended(ended);
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return std::move(answer.error());
  if (settings.tenant.empty())
    return answer->frameworks();
  auto tenant = find_managed(answer->frameworks(), settings.tenant, "tenant");
  if (!tenant)
    return std::move(tenant.error());
  return subtree_of(answer->frameworks(), tenant->info().id().value());
}

tool_exit show_frameworks(const tool_settings& settings, bool ended,
                          bool as_tree) {
  auto cluster = observer(settings);
  auto list = frameworks_in_view(settings, cluster, ended);
  if (!list)
    return report(list.error());
  if (settings.json())
    return observed(cluster,
                    as_tree ? print_json(tree_json(*list)) : print_json(*list));
  return observed(cluster,
                  print_text(as_tree ? tree_view(*list, style_of(settings))
                                     : view_of(*list, style_of(settings))));
}

tool_exit show_roles(const tool_settings& settings) {
  ToolRequest request;
  request.mutable_get_roles();
  return show(settings, std::move(request), [](const ToolResponse& answer) {
    return answer.roles();
  });
}

tool_exit show_offers(const tool_settings& settings) {
  ToolRequest request;
  request.mutable_get_offers();
  return show_of_leader(settings, std::move(request),
                        [](const ToolResponse& answer) {
                          return answer.offers();
                        });
}

tool_exit show_tasks(const tool_settings& settings, const task_filter& filter) {
  auto cluster = observer(settings);
  ToolRequest request;
  auto& query = *request.mutable_get_tasks();
  query.set_ended(filter.ended);
  if (!filter.state.empty()) {
    auto state = parse_state(filter.state);
    if (!state)
      return report(fail(errc::invalid_config,
                         "--state: no such state: \"" + filter.state
                           + "\"; there are staging, starting, running, "
                             "killing, finished, failed, killed, error, lost, "
                             "dropped, unreachable, gone"));
    query.add_states(*state);
    query.set_ended(true);
  }
  std::set<std::string> named;
  if (!filter.app.empty()) {
    auto ids = ids_of_named(cluster, settings.tenant, filter.app);
    if (!ids)
      return report(ids.error());
    named = std::move(*ids);
    query.set_name(filter.app);
  }
  if (!filter.framework.empty()
      || (!settings.tenant.empty() && filter.app.empty())) {
    auto framework
      = filter.framework.empty()
          ? find_tenant(cluster, settings.tenant)
          : find_framework(cluster, filter.framework, settings.tenant);
    if (!framework)
      return report(framework.error());
    *query.mutable_framework_id() = framework->info().id();
  }
  if (!filter.agent.empty()) {
    auto agent = find_agent(cluster, filter.agent);
    if (!agent)
      return report(agent.error());
    *query.mutable_agent_id() = agent->info().id();
  }
  return show(settings, cluster, std::move(request),
              [&](const ToolResponse& answer) {
                auto list = answer.tasks();
                list.clear_tasks();
                for (const auto& task : answer.tasks().tasks())
                  if (named.empty() || named.contains(task.task_id().value()))
                    *list.add_tasks() = task;
                return list;
              });
}

tool_exit show_task(const tool_settings& settings, const std::string& id) {
  auto cluster = observer(settings);
  auto task = find_task_of(cluster, settings.tenant, id);
  if (!task && code_of(task.error()) != errc::unreachable)
    task = find_one_task(cluster, settings.tenant, id, among_several::choose);
  if (!task)
    return report(task.error());
  return observed(cluster,
                  settings.json()
                    ? print_json(*task)
                    : print_text(detail_of(*task, style_of(settings))));
}

tool_exit show_orphans(const tool_settings& settings) {
  ToolRequest request;
  request.mutable_get_orphans();
  return show_of_leader(settings, std::move(request),
                        [](const ToolResponse& answer) {
                          return answer.orphans();
                        });
}

tool_exit explain_offers(const tool_settings& settings,
                         const std::string& framework) {
  cluster_client cluster{settings.masters, settings.timeout};
  auto found = find_framework(cluster, framework, settings.tenant);
  if (!found)
    return report(found.error());
  ToolRequest request;
  *request.mutable_explain_framework()->mutable_framework_id()
    = found->info().id();
  auto answer = cluster.ask(std::move(request));
  // The allocator does not know a framework that has not subscribed.
  if (!answer && (!found->has_lineage() || found->state() != "disconnected"))
    return report(answer.error());
  auto why = answer ? answer->explanation() : session::FrameworkExplanation{};
  if (!answer) {
    *why.mutable_framework_id() = found->info().id();
    why.set_summary("It gets no offers: no scheduler is subscribed.");
  }
  // A failing scheduler causes what the master sees, so its reasons come first.
  auto of_master = std::exchange(*why.mutable_general(), {});
  if (found->has_lineage())
    explain_scheduler(settings, found->lineage().path(), why);
  explain_waiting_tasks(settings, *found, why);
  why.mutable_general()->MergeFrom(of_master);
  return settings.json() ? print_json(why)
                         : print_text(view_of(why, style_of(settings)));
}

namespace {

status read_task_file(const tool_settings& settings, const std::string& id,
                      file_request what,
                      std::function<status(std::string_view)> sink) {
  cluster_client cluster{settings.masters, settings.timeout};
  auto task = find_task(cluster, id);
  if (!task)
    return task.error();
  what.framework = task->framework_id();
  what.task = task->task_id();
  what.answer_timeout = settings.timeout;
  // Who does not follow wants to know at once that the agent is cut off.
  if (!what.follow)
    what.failures_limit = what.away_limit = 0;
  return cluster.read(task->agent_id(), std::move(what), std::move(sink));
}

} // namespace

tool_exit show_log(const tool_settings& settings, const std::string& id,
                   const std::string& path, bool follow) {
  file_request what;
  what.path = path;
  what.follow = follow;
  auto outcome = read_task_file(settings, id, std::move(what), write_output);
  return outcome ? report(outcome) : tool_exit::ok;
}

result<std::string> read_tail(const tool_settings& settings,
                              const std::string& id, const std::string& path,
                              int64_t bytes) {
  file_request what;
  what.path = path;
  what.offset = -bytes;
  std::string tail;
  if (auto err = read_task_file(settings, id, std::move(what),
                                [&](std::string_view chunk) {
                                  tail += chunk;
                                  return status{};
                                }))
    return err;
  return tail;
}

} // namespace agora
