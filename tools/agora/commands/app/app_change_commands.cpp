// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/service/codec/definition_kind.hpp"
#include "actors/projects/site/key_check.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/contract/task_names.hpp"
#include "runtime/resources/role_name.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/app/app_commands.hpp"
#include "tools/agora/commands/app/deployment_watch.hpp"
#include "tools/agora/commands/app/launch_checks.hpp"
#include "tools/agora/commands/demand_commands.hpp"
#include "tools/agora/commands/volume/data_notices.hpp"
#include "tools/agora/output/work/change_views.hpp"
#include "tools/agora/output/work/service_views.hpp"
#include "tools/agora/site/site_reader.hpp"

#include <algorithm>
#include <cstdio>
#include <set>

namespace agora {

namespace {

/// The apps, pods and groups that a command asks for.
std::set<std::string> ids_of(const app_settings& app, const json_value& body) {
  std::set<std::string> ids;
  auto add = [&](const std::string& id) {
    if (auto resolved = service::resolve_id(id); resolved && !id.empty())
      ids.insert(std::move(*resolved));
  };
  add(app.file.empty() ? app.id : body["id"].text());
  for (const auto& one : body.items())
    add(one["id"].text());
  return ids;
}

/// @param ids These must then be fine.
tool_exit await_outcome(services_client& api, const tool_settings& tool,
                        const app_settings& app, const std::string& deployment,
                        const std::set<std::string>& ids,
                        const std::string& done) {
  auto deadline = std::chrono::steady_clock::now() + app.wait_timeout;
  json_value last;
  auto failed = follow_deployment(api, tool, deployment, deadline, last);
  if (!failed)
    failed = await_health(api, tool, ids, deadline);
  // The one in `last` is from the moment in which the deployment ended.
  if (auto now = tool.json() && !last.is_null()
                   ? api.get("/agora/deployments/" + deployment)
                   : result<json_value>{last})
    last = std::move(*now);
  if (tool.json() && !last.is_null())
    print_json(failed ? last.set("problem", text_of(failed)) : last);
  if (failed)
    return report(failed);
  auto text = done.empty() ? "deployment " + deployment + " succeeded" : done;
  return tool.json() ? tool_exit::ok : print_text(printable(text) + "\n");
}

bool is_pod(const json_value& found) {
  return !found["spec"].is_null();
}

/// Marathon's route wherever it has one.
std::string deployment_route(const json_value& definition) {
  using service::definition_kind;
  using service::kind_of_definition;
  if (definition.is<json_array>())
    return std::ranges::all_of(definition.items(),
                               [](const auto& item) {
                                 return kind_of_definition(item)
                                        == definition_kind::app;
                               })
             ? "/v2/apps?partialUpdate=false"
             : "/agora/definitions";
  auto kind = kind_of_definition(definition);
  if (kind == definition_kind::group)
    return "/v2/groups";
  // In a URL, the ".." of an id would lead to another route.
  app_settings named;
  named.id = service::resolve_id(definition["id"].text())
               .value_or(definition["id"].text());
  return kind == definition_kind::pod
           ? "/v2/pods" + named.path()
           : "/v2/apps" + named.path() + "?partialUpdate=false";
}

std::string deleted_data(const tool_settings& tool, const app_settings& app,
                         const json_value& plan) {
  auto notice = app_data_notice(tool, app.services, plan["deletes"].items(),
                                data_fate::retained);
  return notice.empty() ? "" : "\n" + notice;
}

/// Shows what a change would delete, if anything, and asks.
status check_deletions_confirmed(const tool_settings& tool,
                                 const app_settings& app,
                                 const json_value& plan) {
  size_t count = 0;
  for (const auto& step : plan["steps"].items())
    for (const auto& one : step["actions"].items())
      count += one["action"].text().starts_with("Stop") ? 1 : 0;
  if (count == 0)
    return {};
  print_notice(tool,
               plan_view(plan, style_of(tool)) + deleted_data(tool, app, plan));
  return check_confirmed(tool, "Delete " + std::to_string(count)
                                 + (count == 1 ? " app?" : " apps?"));
}

status check_keys_known(services_client& api, const app_settings& app,
                        const json_value& definition) {
  if (app.force || app.file.empty())
    return {};
  return check_scheduler_keys(definition, api.get("/agora/keys"));
}

/// The instance whose task has this short name; otherwise `text` itself.
std::string instance_named(const json_value& found, const std::string& text) {
  std::vector<std::string> ids;
  for (const auto& task : found["app"]["tasks"].items())
    ids.push_back(task["id"].text());
  for (const auto& one : found["instances"].items())
    for (const auto& container : one["containers"].items())
      ids.push_back(container["containerId"].text());
  std::erase_if(ids, [&](const std::string& id) {
    return origin_of_task(id).short_name != text;
  });
  return ids.size() == 1 ? origin_of_task(ids[0]).part_of : text;
}

/// A list of one {id, volumes}: those that the wipe at `path` would destroy.
result<json_array> plan_wipe(services_client& api, const app_settings& app,
                             const std::string& path) {
  if (auto tried = api.ask("DELETE", path + "&dryRun=true"); !tried)
    return tried.error();
  auto all = api.get("/agora/volumes" + app.path());
  if (!all)
    return all.error();
  auto volumes = (*all)["volumes"].items();
  std::erase_if(volumes, [&](const json_value& one) {
    return !app.instance.starts_with(one["instance"].text())
           && !app.instance.starts_with(one["reservation"].text());
  });
  return json_array(1, all->set("volumes", std::move(volumes)));
}

} // namespace

result<json_value> read_documents(const std::string& file) {
  constexpr size_t file_bytes = size_t{8} << 20;
  auto text = read_text_file(file, file_bytes);
  if (!text)
    return fail(errc::io_failed, text_of(text.error()));
  return parse_definitions(*text, file);
}

result<json_value> read_definition_file(const std::string& file) {
  auto parsed = read_documents(file);
  if (!parsed)
    return parsed;
  // The output of GET /v2/apps/ID and of `agora app show`.
  if (parsed->members().size() == 1 && (*parsed)["app"].is<json_object>())
    return parsed->take("app");
  if (!parsed->is<json_array>() && (*parsed)["id"].text().empty())
    return fail(errc::invalid_argument,
                file + ": expected an app, a pod or a group with an \"id\""
                  + ((*parsed)["services"].is_null()
                       ? ""
                       : "; for a Compose file, use `agora up`"));
  return parsed;
}

tool_exit send_change(services_client& api, const tool_settings& tool,
                      const app_settings& app, const char* method,
                      std::string path, const json_value& body,
                      const std::string& done) {
  path += path.find('?') == std::string::npos ? "?" : "&";
  path += "force=" + to_json(app.force);
  if (method == std::string_view{"PUT"})
    path += app.release_query();
  auto may_delete
    = path.starts_with("/agora/definitions") || path.starts_with("/v2/groups")
      || (path.starts_with("/v2/") && method == std::string_view{"DELETE"});
  auto asks = may_delete && asks_first(tool);
  // A framework or a tenant works once its scheduler has subscribed.
  auto starts_services = method != std::string_view{"DELETE"}
                         && !path.starts_with("/agora/frameworks")
                         && !path.starts_with("/agora/tenants");
  auto warn_of = [&](const json_value& plan) {
    warn_of_obstacles(api, tool, app.services, plan);
    warn_of_missing_checks(api, plan);
  };
  if (!app.dry_run && (may_delete || (starts_services && !body.is_null()))) {
    auto plan = api.ask(method, path + "&dryRun=true&embed=agora", body);
    // A dry run that is answered without a warning has ignored no key.
    if (!api.warnings().empty()
        || (!plan && code_of(plan.error()) == errc::timeout))
      if (auto old = check_keys_known(api, app, body))
        return report(old);
    // A lost answer need not stop a change that asks nothing.
    if (!plan && (asks || code_of(plan.error()) != errc::timeout))
      return report(plan.error());
    if (plan && method == std::string_view{"PUT"})
      if (auto bad = check_user_lists(api, plan->body))
        return report(bad);
    if (plan)
      warn_of(plan->body);
    if (auto refused = check_ignored_keys_confirmed(tool, api.warnings()))
      return report(refused);
    if (plan && !asks)
      print_notice(tool, deleted_data(tool, app, plan->body));
    if (asks)
      if (auto refused = check_deletions_confirmed(tool, app, plan->body))
        return report(refused);
  } else if (auto old = check_keys_known(api, app, body)) {
    return report(old);
  }
  path += app.dry_run ? "&dryRun=true&embed=agora" : "&dryRun=false";
  if (app.rollback_after)
    path += "&rollbackAfter="
            + to_json(static_cast<double>(app.rollback_after->count()) / 1000);
  auto answer = api.ask(method, path, body);
  if (!answer)
    return report(answer.error());
  // Marathon's dry run passes a lock, which the real change would not.
  if (const auto& locks = answer->body["lockedBy"].items();
      app.dry_run && !app.force && !locks.empty()
      && !answer->body["replacesFailed"].is_true())
    return report(fail(errc::conflict,
                       "deployment " + locks.front().text()
                         + " is still running; wait for it, or use --force"));
  if (app.dry_run)
    warn_of(answer->body);
  // A scheduler that is named by its URL may be of another cluster.
  auto victims = app.dry_run && app.services.find("://") == std::string::npos
                   ? add_previews(tool, answer->body)
                   : "";
  if (app.dry_run && tool.json())
    return print_json(answer->body);
  if (app.dry_run) {
    auto text = plan_view(answer->body, style_of(tool))
                + deleted_data(tool, app, answer->body);
    // Without a file, the command itself says what changes.
    if (const auto& changes = answer->body["changes"].items();
        !app.file.empty() && !changes.empty())
      text += "\n" + changes_view(changes, style_of(tool));
    return print_text(text + victims);
  }
  if (!app.wait)
    return tool.json()
             ? print_json(json_object{{"deploymentId", answer->deployment},
                                      {"version", answer->body["version"]}})
             : print_text("deployment " + printable(answer->deployment)
                          + " started\n");
  return await_outcome(
    api, tool, app, answer->deployment,
    starts_services ? ids_of(app, body) : std::set<std::string>{}, done);
}

status await_success(services_client& api, const tool_settings& tool,
                     const std::string& id, std::chrono::milliseconds timeout) {
  json_value last;
  return follow_deployment(api, tool, id,
                           std::chrono::steady_clock::now() + timeout, last);
}

tool_exit deploy_app(const tool_settings& tool, const app_settings& app) {
  auto definition = read_definition_file(app.file);
  if (!definition)
    return report(definition.error());
  // As an app, its command would be restarted for ever.
  for (const auto& one : definition->is<json_array>()
                           ? definition->items()
                           : json_array(1, *definition))
    if (one["kind"].text() == "job")
      return report(fail(errc::invalid_argument,
                         app.file + " has a job; use `agora job deploy`"));
  auto owner = tool;
  // A site's file names its tenant.
  if ((*definition)["tenant"].is<std::string>())
    owner.tenant = definition->take("tenant").text();
  if (!is_within_role(owner.tenant, tool.tenant))
    return report(
      fail(errc::invalid_config,
           "--tenant: " + app.file + " is of tenant " + owner.tenant));
  services_client api{owner, app.services};
  return send_change(api, owner, app, "PUT", deployment_route(*definition),
                     *definition);
}

tool_exit scale_app(const tool_settings& tool, const app_settings& app) {
  services_client api{tool, app.services};
  auto found = find_app_or_pod(api, app);
  if (!found)
    return report(found.error());
  if (!is_pod(*found))
    return send_change(api, tool, app, "PATCH", "/v2/apps" + app.path(),
                       json_object{{"instances", app.instances}});
  auto pod = found->take("spec");
  pod.set("scaling", pod.take("scaling").set("instances", app.instances));
  return send_change(api, tool, app, "PUT", "/v2/pods" + app.path(), pod);
}

tool_exit restart_app(const tool_settings& tool, const app_settings& app) {
  services_client api{tool, app.services};
  return send_change(api, tool, app, "POST", "/agora/restart" + app.path());
}

tool_exit destroy_app(const tool_settings& tool, const app_settings& app) {
  services_client api{tool, app.services};
  if (app.id.empty())
    return report(fail(errc::invalid_config, "ID is empty"));
  if (app.group)
    return send_change(api, tool, app, "DELETE", "/v2/groups" + app.path());
  auto found = find_app_or_pod(api, app);
  if (!found && code_of(found.error()) == errc::not_found)
    if (auto group = api.get("/v2/groups" + app.path());
        group && !(*group)["id"].is_null())
      return report(fail(
        errc::not_found,
        "'" + app.id
          + "' is a group, not an app; --group destroys all that it holds"));
  if (!found)
    return report(found.error());
  return send_change(api, tool, app, "DELETE",
                     (is_pod(*found) ? "/v2/pods" : "/v2/apps") + app.path());
}

tool_exit wipe_instance(const tool_settings& tool, const app_settings& given) {
  auto app = given;
  services_client api{tool, app.services};
  auto found = find_app_or_pod(api, app);
  if (!found)
    return report(found.error());
  if ((is_pod(*found) ? (*found)["spec"]
                      : (*found)["app"]["container"])["volumes"]
        .items()
        .empty())
    return report(fail(errc::conflict, app.id + " has no persistent volumes"));
  if (app.instance.empty())
    return report(fail(errc::invalid_config, "INSTANCE is empty"));
  app.instance = instance_named(*found, app.instance);
  auto path = is_pod(*found) ? "/v2/pods" + app.path() + "::instances/"
                             : "/v2/apps" + app.path() + "/tasks/";
  path += percent_encode(app.instance) + "?wipe=true";
  auto lost = plan_wipe(api, app, path);
  if (!lost)
    return report(lost.error());
  print_notice(tool,
               app_data_notice(tool, app.services, *lost, data_fate::destroyed),
               app.dry_run);
  if (app.dry_run)
    return tool.json() ? print_json(json_object{{"wipes", *lost}})
                       : tool_exit::ok;
  if (auto refused = check_confirmed(tool, "Wipe " + app.instance + "?"))
    return report(refused);
  auto answer = api.ask("DELETE", path);
  if (!answer)
    return report(answer.error());
  return tool.json()
           ? print_json(answer->body)
           : print_text(printable(app.instance) + " is being wiped\n");
}

} // namespace agora
