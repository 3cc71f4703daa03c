// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/companion_name.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/client_credentials.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/sharing/nesting_commands.hpp"
#include "tools/agora/commands/volume/data_notices.hpp"
#include "tools/agora/output/answer_text.hpp"
#include "tools/agora/output/framework_views.hpp"

#include <algorithm>
#include <cstdio>
#include <unistd.h>

namespace agora {

namespace {

size_t reservations_within(const tool_settings& tool, const std::string& role) {
  session::ToolRequest request;
  request.mutable_get_reservations();
  auto answer
    = cluster_client{tool.masters, tool.timeout}.ask(std::move(request));
  return !answer
           ? 0
           : std::ranges::count_if(
             answer->reservations().reservations(), [&](const auto& one) {
               return !one.stack().empty()
                      && is_within_role(one.stack().rbegin()->role(), role);
             });
}

tool_exit remove_child(const nesting_request& asked, const std::string& kind) {
  auto child = find_child(asked.tool, asked.app, asked.path(), kind);
  if (!child)
    return report(child.error());
  auto obstacle
    = announce_removal(asked.tool, child->subtree, asked.what.recursive);
  print_notice(asked.tool, framework_data_notice(asked.tool, child->subtree),
               asked.app.dry_run);
  auto printed = asked.app.dry_run && asked.tool.json()
                   ? print_json(tree_json(child->subtree))
                   : tool_exit::ok;
  if (obstacle || asked.app.dry_run)
    return obstacle ? report(obstacle) : printed;
  if (auto refused = check_confirmed(
        asked.tool, "Remove " + kind + " " + asked.path()
                      + " with its tasks and its stored state, for good?"))
    return report(refused);
  // A deployment that is stuck is a usual reason for a removal.
  child->in_parent.force = true;
  child->in_parent.wait = !asked.what.no_wait;
  services_client api{child->parent_tool, child->in_parent.services};
  return send_change(api, child->parent_tool, child->in_parent, "DELETE",
                     "/agora/frameworks" + child->in_parent.path()
                       + "?recursive=" + to_json(asked.what.recursive),
                     {}, kind + " " + asked.path() + " is removed");
}

/// The last lines; empty if the sandbox cannot be read.
std::vector<std::string> error_output_of(const tool_settings& tool,
                                         const v1::FrameworkID& parent,
                                         const json_value& failure) {
  constexpr int64_t tail_bytes = 4096;
  constexpr size_t tail_lines = 10;
  file_request what;
  what.framework = parent;
  what.task.set_value(failure["taskId"].text());
  what.path = "stderr";
  what.offset = -tail_bytes;
  what.answer_timeout = answer_from_memory;
  what.failures_limit = what.away_limit = 0;
  v1::AgentID agent;
  agent.set_value(failure["slaveId"].text());
  std::string text;
  cluster_client{tool.masters, tool.timeout}.read(agent, std::move(what),
                                                  [&](std::string_view chunk) {
                                                    text += chunk;
                                                    return status{};
                                                  });
  auto lines = split_words(text, "\r\n");
  lines.erase(lines.begin(),
              lines.end()
                - static_cast<ptrdiff_t>(std::min(lines.size(), tail_lines)));
  return lines;
}

result<http_response> call_child(const nesting_request& asked,
                                 const managed_child& child,
                                 const http_request& request) {
  // Another program may have its last address by now.
  if (child.framework.state() != "connected")
    return fail(errc::unreachable,
                "its scheduler is not subscribed; `agora explain framework "
                  + asked.path() + "` says why");
  return services_client{asked.tool, child.framework}.exchange(request);
}

/// A project's token sees no framework, and a tenant's need not name its
/// tenant. So their own scheduler passes the request on.
/// @param unfound The result for any other token.
result<http_response> call_through_parent(const nesting_request& asked,
                                          const status& unfound,
                                          http_request request) {
  if (code_of(unfound) != errc::not_found || !uses_tls())
    return unfound;
  cluster_client cluster{asked.tool.masters, asked.tool.timeout};
  if (auto who = own_principal(cluster);
      !who || (who->project().empty() && who->role().empty()))
    return unfound;
  auto name = asked.path().substr(asked.path().rfind('/') + 1);
  request.target.insert(0, "/agora/operators/" + percent_encode(name));
  return services_client{asked.tool, asked.app.services}.exchange(request);
}

} // namespace

result<managed_child> find_child(const tool_settings& tool,
                                 const app_settings& app,
                                 const std::string& path,
                                 const std::string& kind) {
  cluster_client cluster{tool.masters, tool.timeout};
  auto all = living_frameworks(cluster);
  auto found = all ? find_managed(*all, path, kind) : all.error();
  if (!found)
    return found.error();
  if (kind == "tenant" && !is_tenant(*found))
    return fail(errc::not_found, path + " is a framework, but no tenant");
  if (kit::is_companion_name(found->lineage().declaration().name()))
    return fail(errc::conflict, path
                                  + " runs in its parent's scheduler, and "
                                    "restarts with it; `agora teardown "
                                  + found->info().id().value()
                                  + "` deletes it with all that it stores");
  managed_child child{*found, subtree_of(*all, found->info().id().value()),
                      tool, app};
  child.in_parent.id = "/" + found->lineage().declaration().name();
  for (const auto& parent : all->frameworks()) {
    if (parent.info().id().value() != found->lineage().parent_id().value())
      continue;
    if (!is_service_framework(parent))
      return fail(errc::conflict, path + " is run by " + name_of(parent)
                                    + ", which is no service framework");
    child.parent_tool.tenant = parent.lineage().path();
    if (app.services.empty())
      child.in_parent.services = parent.info().name();
  }
  return child;
}

status announce_removal(const tool_settings& tool,
                        const session::FrameworkList& subtree, bool recursive) {
  const auto& top = subtree.frameworks(0);
  auto is_refused
    = !recursive
      && (subtree.frameworks_size() > 1 || (is_tenant(top) && top.tasks() > 0));
  auto text = (is_refused ? "This would end, with all tasks:\n"
                          : "This ends, with all tasks:\n")
              + tree_view(subtree, style_of(tool));
  if (auto kept = is_tenant(top) ? reservations_within(
                    tool, top.lineage().declaration().role())
                                 : 0;
      kept > 0)
    text += "Its " + std::to_string(kept)
            + " reservations stay, with their volumes; `agora volume destroy` "
              "and `agora unreserve` free them.\n";
  std::fputs(text.c_str(), tool.json() ? stderr : stdout);
  std::fflush(stdout);
  if (!is_refused)
    return {};
  return fail(errc::conflict,
              name_of(top)
                + " is not empty; use --recursive to end all of this");
}

tool_exit deploy_framework(const nesting_request& asked) {
  auto definition = read_definition_file(asked.app.file);
  if (!definition)
    return report(definition.error());
  for (const auto* key : {"containers", "apps", "groups", "pods"})
    if (definition->is<json_array>() || !(*definition)[key].is_null())
      return report(
        fail(errc::invalid_argument,
             asked.app.file + ": a framework is defined like one app"));
  auto app = asked.app;
  app.id = (*definition)["id"].text();
  services_client api{asked.tool, app.services};
  return send_change(api, asked.tool, app, "PUT",
                     "/agora/frameworks" + app.path(), *definition);
}

result<http_response> ask_framework(const nesting_request& asked) {
  auto child
    = find_child(asked.tool, asked.app, asked.path(), "managed framework");
  const http_request request{asked.what.method,
                             asked.what.route,
                             {{"Content-Type", "application/json"}},
                             asked.what.body,
                             {}};
  return child ? call_child(asked, *child, request)
               : call_through_parent(asked, child.error(), request);
}

tool_exit call_framework(const nesting_request& asked) {
  const auto& what = asked.what;
  if (!is_token(what.method, "", 16) || !what.route.starts_with('/'))
    return report(fail(errc::invalid_config,
                       "give a method and a path, such as GET /items"));
  auto answer = ask_framework(asked);
  if (!answer)
    return report(answer.error());
  return print_text(answer_text(answer->body, ::isatty(STDOUT_FILENO) == 1));
}

tool_exit start_framework(const nesting_request& asked) {
  auto failed
    = api_of(services_client{asked.tool, asked.app.services})
        .change({"PUT", "/agora/operators/" + percent_encode(asked.what.name)});
  return failed ? report(failed) : tool_exit::ok;
}

tool_exit restart_framework(const nesting_request& asked) {
  auto child
    = find_child(asked.tool, asked.app, asked.path(), "managed framework");
  return child ? restart_app(child->parent_tool, child->in_parent)
               : report(child.error());
}

tool_exit remove_framework(const nesting_request& asked) {
  return remove_child(asked, "framework");
}

tool_exit remove_tenant(const nesting_request& asked) {
  return remove_child(asked, "tenant");
}

void explain_scheduler(const tool_settings& tool, const std::string& path,
                       session::FrameworkExplanation& into) {
  auto child = find_child(tool, {}, path, "managed framework");
  if (!child)
    return;
  child->parent_tool.timeout = std::min(tool.timeout, answer_from_memory);
  services_client api{child->parent_tool, child->in_parent.services};
  auto why = explanation_of(api, tool, child->in_parent.path());
  auto found = why ? api.get("/v2/apps" + child->in_parent.path()) : why;
  if (!found)
    return into.add_general("its parent does not answer: "
                            + text_of(found.error()));
  if ((*found)["app"]["instances"].number() == 0)
    into.add_general(
      "its scheduler is suspended: its definition has 0 instances");
  for (const auto& reason : (*why)["reasons"].items())
    into.add_general("its parent says: " + reason.text());
  for (const auto& agent : (*why)["agents"].items())
    for (const auto& reason : agent["reasons"].items())
      into.add_general("its scheduler does not fit agent "
                       + agent["agentId"].text() + ": " + reason.text());
  if (const auto& failure = (*found)["app"]["lastTaskFailure"];
      !failure.is_null())
    for (const auto& line :
         error_output_of(tool, child->framework.lineage().parent_id(), failure))
      into.add_general("error output: " + valid_utf8(line));
}

void explain_waiting_tasks(tool_settings tool,
                           const session::FrameworkSummary& framework,
                           session::FrameworkExplanation& into) {
  const auto& url = framework.info().webui_url();
  if (framework.state() != "connected" || !is_http_url(url)
      || (uses_tls() && !url.starts_with("https://"))
      || std::ranges::count(framework.info().labels().labels(), durable_label,
                            &v1::Label::key)
           == 0)
    return;
  into.add_general("its API is at " + url);
  tool.timeout = std::min(tool.timeout, answer_from_memory);
  auto why = services_client{tool, framework}.get("/agora/explain");
  if (!why)
    return into.add_general("its scheduler does not answer: "
                            + valid_utf8(text_of(why.error())));
  for (const auto& reason : (*why)["reasons"].items())
    into.add_general("its scheduler says: " + valid_utf8(reason.text()));
}

} // namespace agora
