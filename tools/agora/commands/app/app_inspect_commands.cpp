// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/launch/launch_obstacles.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/network/network_keys.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/client/task_lookup.hpp"
#include "tools/agora/commands/app/app_commands.hpp"
#include "tools/agora/commands/inspect_commands.hpp"
#include "tools/agora/commands/network_commands.hpp"
#include "tools/agora/commands/secret_commands.hpp"
#include "tools/agora/commands/volume/volume_requests.hpp"
#include "tools/agora/output/human.hpp"
#include "tools/agora/output/work/endpoint_views.hpp"
#include "tools/agora/output/work/release_views.hpp"
#include "tools/agora/output/work/service_views.hpp"

#include <algorithm>
#include <future>

namespace agora {

namespace {

/// Adds what only the master knows: the quota, reservations and maintenance
/// that keep agents from an app's role. Without a master, the rest is still
/// shown.
void add_master_reasons(const tool_settings& tool, json_value& explanation) {
  session::ToolRequest request;
  request.mutable_explain_framework()->mutable_framework_id()->set_value(
    explanation["frameworkId"].text());
  request.mutable_explain_framework()->set_role(explanation["role"].text());
  auto answer
    = cluster_client{tool.masters, tool.timeout}.ask(std::move(request));
  if (!answer)
    return;
  auto reasons = explanation["reasons"].items();
  auto agents = explanation["agents"].items();
  for (const auto& reason : answer->explanation().general())
    reasons.emplace_back("The master says: " + reason + ".");
  for (const auto& agent : answer->explanation().agents()) {
    auto known = std::ranges::find(agents, agent.agent_id().value(),
                                   [](const json_value& one) {
                                     return one["agentId"].text();
                                   });
    const std::string_view verdict = agent.verdict();
    const auto& withheld = agent.withheld();
    auto is_own_refusal = verdict == "filtered" && withheld.empty();
    if (is_own_refusal || verdict == "offered" || verdict == "offerable")
      continue;
    auto& entry
      = known != agents.end()
          ? *known
          : agents.emplace_back(json_object{
            {"agentId", agent.agent_id().value()}, {"host", agent.hostname()}});
    auto why = entry["reasons"].items();
    why.emplace_back(verdict == "filtered"
                       ? withheld
                       : agent.verdict() + ": " + agent.detail());
    entry.set("reasons", std::move(why));
  }
  explanation.set("reasons", std::move(reasons))
    .set("agents", std::move(agents));
}

/// A task may have failed on a limit that its definition does not show.
void add_policy_caps(const tool_settings& tool, json_value& explanation) {
  session::ToolRequest request;
  request.mutable_explain_framework()->mutable_framework_id()->set_value(
    explanation["frameworkId"].text());
  auto answer
    = cluster_client{tool.masters, std::min(tool.timeout, answer_from_memory)}
        .ask(std::move(request));
  if (!answer)
    return;
  auto reasons = explanation["reasons"].items();
  const auto& told = answer->explanation();
  const auto& role = explanation["role"].text();
  for (int i = 0; i < std::min(told.caps_size(), told.cap_roles_size()); ++i)
    if (told.cap_roles(i) == role)
      reasons.emplace_back("The master says: " + told.caps(i) + ".");
  explanation.set("reasons", std::move(reasons));
}

/// A scheduler hears nothing of missing agents while the leader suspects a
/// partition, and counts their instances as available.
void add_partition(const tool_settings& tool, json_value& explanation) {
  session::ToolRequest request;
  request.mutable_get_status();
  auto answer
    = cluster_client{tool.masters, std::min(tool.timeout, answer_from_memory)}
        .ask(std::move(request));
  if (!answer || !answer->status().has_partition_wait_ns())
    return;
  auto reasons = explanation["reasons"].items();
  reasons.emplace_back(
    "The master suspects a partition: most agents are missing. Instances on "
    "them count as available, and are not replaced for "
    + human_duration(
      std::chrono::nanoseconds{answer->status().partition_wait_ns()})
    + ". If a machine is lost for good, see `agora gone`.");
  explanation.set("reasons", std::move(reasons));
}

void add_reasons(json_value& explanation,
                 const std::vector<std::string>& lines) {
  auto reasons = explanation["reasons"].items();
  reasons.insert(reasons.end(), lines.begin(), lines.end());
  explanation.set("reasons", std::move(reasons));
}

/// Adds the last lines that the task under suspicion has written.
void add_last_output(const tool_settings& tool, json_value& explanation) {
  constexpr int64_t tail_bytes = 4096;
  constexpr size_t lines_limit = 15;
  auto task = explanation["suspectTask"].text();
  // Many servers log their errors to standard output.
  for (const auto* file : {"stderr", "stdout"}) {
    auto tail = read_tail(tool, task, file, tail_bytes);
    if (!tail)
      return;
    auto lines = split_words(valid_utf8(*tail), "\r\n");
    if (lines.size() > lines_limit)
      lines.erase(lines.begin(), lines.end() - lines_limit);
    explanation.set(file, to_json_array(lines));
  }
}

/// Without a task that has started, the one that failed last.
std::vector<std::string> tasks_with_output(const json_value& found) {
  std::vector<std::string> ids;
  for (const auto& task : found["app"]["tasks"].items())
    if (!task["startedAt"].is_null())
      ids.push_back(task["id"].text());
  for (const auto& one : found["instances"].items())
    for (const auto& container : one["containers"].items())
      ids.push_back(container["containerId"].text());
  if (const auto& failed = found["app"]["lastTaskFailure"];
      ids.empty() && !failed.is_null())
    ids.push_back(failed["taskId"].text());
  return ids;
}

/// Adds the services of the tenants that `all` names.
/// @returns false if one does not answer.
bool add_tenants_endpoints(tool_settings tool, const app_settings& app,
                           json_value& all) {
  auto services = all.take("services").items();
  auto is_whole = true;
  // One that is away must not hold up the list for long.
  tool.timeout = std::min(tool.timeout, answer_from_memory);
  std::vector<std::string> paths;
  for (const auto& path : all["tenants"].items())
    paths.push_back(path.text());
  for (const auto& path : paths) {
    tool.tenant = path;
    auto its = services_client{tool, app.services}.get("/agora/endpoints");
    if (!its) {
      report(its.error());
      is_whole = false;
      continue;
    }
    for (auto service : (*its)["services"].items())
      services.push_back(std::move(service.set("tenant", path)));
  }
  all.set("services", std::move(services));
  return is_whole;
}

/// Only the master knows which tasks have borrowed their room.
void add_lent_room(const tool_settings& tool, json_value& explanation) {
  session::ToolRequest request;
  auto& query = *request.mutable_get_tasks();
  query.mutable_framework_id()->set_value(explanation["frameworkId"].text());
  query.set_name(explanation["id"].text());
  query.set_limit(std::numeric_limits<uint32_t>::max());
  auto answer = cluster_client{tool.masters, tool.timeout}.ask(request);
  if (!answer)
    return;
  auto count
    = std::ranges::count_if(answer->tasks().tasks(), [&](const auto& task) {
        return task.preemptible().on_lent_room() && !task.has_ended_ns()
               && origin_of_task(task.task_id().value()).path == query.name();
      });
  if (count > 0)
    add_reasons(explanation, {std::to_string(count)
                              + (count == 1 ? " task runs" : " tasks run")
                              + " on lent room: at idle priority, and only "
                                "while its owners leave the memory unused."});
}

} // namespace

tool_exit show_answer(const tool_settings& tool,
                      const result<json_value>& answer, json_view view) {
  if (!answer)
    return report(answer.error());
  return tool.json() ? print_json(*answer)
                     : print_text(view(*answer, style_of(tool)));
}

result<json_value> find_app_or_pod(services_client& api,
                                   const app_settings& app) {
  auto found = api.get("/v2/apps" + app.path() + "?embed=agora");
  if (found && (*found)["app"].is_null())
    return fail(errc::not_found, "'" + app.id + "' is not the id of an app");
  if (found || code_of(found.error()) != errc::not_found)
    return found;
  auto pod = api.get("/v2/pods" + app.path() + "::status?embed=agora");
  return pod && pod->is<json_object>() ? pod : found;
}

tool_exit list_apps(const tool_settings& tool, const app_settings& app) {
  services_client api{tool, app.services};
  auto all = api.get("/v2/apps?embed=agora");
  auto pods = all ? api.get("/v2/pods/::status?embed=agora") : all;
  if (!pods)
    return report(pods.error());
  all->set("pods", std::move(*pods));
  if (tool.json())
    return print_json(*all);
  auto printed
    = print_text(apps_view((*all)["apps"], (*all)["pods"], style_of(tool)));
  for (const auto& line : describe_changed_secrets(api, tool, "/"))
    std::fprintf(stderr, "%s\n", printable(line).c_str());
  return printed;
}

tool_exit show_app(const tool_settings& tool, const app_settings& app) {
  services_client api{tool, app.services};
  auto found = find_app_or_pod(api, app);
  if (!found)
    return report(found.error());
  // It can be deployed again, so it has no figures.
  if (tool.json())
    return print_json(*found);
  auto style = style_of(tool);
  auto text = (*found)["app"].is_null() ? pod_view(*found, style)
                                        : app_view((*found)["app"], style);
  const auto& definition = (*found)[(*found)["app"].is_null() ? "spec" : "app"];
  if (definition["network"].text() == network::cluster_network_name)
    for (const auto& line : network::describe_service(tool, app.id))
      text += "\n" + printable(line) + "\n";
  for (const auto& line : describe_changed_secrets(api, tool, app.id))
    text += "\n" + printable(line) + "\n";
  auto stats = stats_view(fetch_stats(api, app), style);
  return print_text(stats.empty() ? text : text + "\n" + stats);
}

tool_exit show_app_logs(const tool_settings& tool, const app_settings& app) {
  constexpr size_t followed_limit = 32;
  services_client api{tool, app.services};
  auto found = find_app_or_pod(api, app);
  auto ids = tasks_with_output(found ? *found : json_value{});
  // A first version whose `before` has failed leaves no app.
  if (found ? !(*found)["app"]["before"].is_null()
            : code_of(found.error()) == errc::not_found) {
    cluster_client masters{tool.masters,
                           std::min(tool.timeout, answer_from_memory)};
    auto steps
      = find_named_tasks(masters, tool.tenant, app.path() + before_job_suffix);
    // Its sandbox may be gone long before the instances are.
    if (steps && !steps->tasks.empty())
      if (const auto& last = steps->tasks.back().task_id().value();
          read_tail(tool, last, "stdout", 1))
        ids.insert(ids.begin(), last);
  }
  if (!found && ids.empty())
    return report(found.error());
  if (ids.empty())
    return report(fail(errc::not_found, app.id + " has no task"));
  if (app.follow && ids.size() > followed_limit)
    return report(
      fail(errc::limit_reached,
           "too many tasks to follow; choose one with `agora logs -f`"));
  const std::string file = app.standard_error ? "stderr" : "stdout";
  std::vector<std::future<tool_exit>> readers;
  readers.reserve(ids.size());
  for (const auto& id : ids)
    readers.push_back(
      std::async(app.follow ? std::launch::async : std::launch::deferred, [&] {
        if (ids.size() > 1 && !app.follow)
          print_text("==> " + printable(id) + " <==\n");
        return show_log(tool, id, file, app.follow);
      }));
  auto worst = tool_exit::ok;
  for (auto& reader : readers)
    worst = std::max(worst, reader.get());
  return worst;
}

result<json_value> explanation_of(services_client& api,
                                  const tool_settings& tool,
                                  const std::string& path, const char* route) {
  auto explanation = api.get(route + path);
  if (explanation
      && (!(*explanation)["volumes"].items().empty()
          || ((*explanation)["resident"].is_true()
              && !api.framework_id().empty()))) {
    cluster_client masters{tool.masters, tool.timeout};
    for (const auto& line : volume_states(masters, *explanation))
      add_reasons(*explanation, {line});
    for (const auto& why : service::volume_obstacles(
           std::bind_front(&cluster_client::ask, &masters),
           (*explanation)["role"].text(), (*explanation)["volumes"]))
      add_reasons(*explanation, {"No task can start: " + why + "."});
  }
  if (explanation && !api.framework_id().empty())
    add_lent_room(tool, *explanation);
  if (explanation && (*explanation)["waitsForOffers"].is_true())
    add_master_reasons(tool, *explanation);
  if (explanation && !(*explanation)["suspectTask"].text().empty()) {
    add_policy_caps(tool, *explanation);
    add_last_output(tool, *explanation);
  }
  return explanation;
}

tool_exit explain_app(const tool_settings& tool, const app_settings& app) {
  services_client api{tool, app.services};
  auto explanation = explanation_of(api, tool, app.path());
  if (explanation) {
    add_partition(tool, *explanation);
    auto id = (*explanation)["id"].text();
    add_reasons(*explanation, network::describe_service(tool, id));
    add_reasons(*explanation, describe_changed_secrets(api, tool, id));
  }
  return show_answer(tool, explanation, explanation_view);
}

tool_exit show_deployments(const tool_settings& tool, const app_settings& app) {
  auto listed = services_client{tool, app.services}.get("/v2/deployments");
  if (listed && tool.json())
    return print_json(json_object{{"deployments", *listed}});
  return show_answer(tool, listed, deployments_view);
}

tool_exit show_endpoints(const tool_settings& tool, const app_settings& app) {
  services_client api{tool, app.services};
  auto all = api.get("/agora/endpoints");
  auto is_whole = !all || add_tenants_endpoints(tool, app, *all);
  return std::max(show_answer(tool, all, endpoints_view),
                  is_whole ? tool_exit::ok : tool_exit::unreachable);
}

} // namespace agora
