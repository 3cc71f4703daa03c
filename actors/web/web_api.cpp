// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/web_api.hpp"

#include "actors/doctor/checks.hpp"
#include "actors/doctor/survey.hpp"
#include "actors/web/api/cluster_api.hpp"
#include "actors/web/destinations.hpp"
#include "actors/web/history_route.hpp"
#include "actors/web/planning_routes.hpp"
#include "actors/web/restore_route.hpp"
#include "actors/web/scheduler_access.hpp"
#include "actors/web/sso_api.hpp"
#include "actors/web/summaries.hpp"
#include "actors/web/usage_history.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/http/viewer_reply.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/security/project_access.hpp"
#include "runtime/workers/await_answer.hpp"
#include "runtime/workers/owned_actor.hpp"

namespace agora::web {

namespace {

constexpr const char* page_policy
  = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'; require-trusted-types-for 'script'";

answer serve_ui_file(const std::map<std::string, std::string_view>& files,
                     const exchange& asked) {
  const auto& path = asked.target.path;
  auto found = files.find(path.empty() ? "index.html" : join_words(path, "/"));
  if (found == files.end())
    return fail(errc::not_found, "The web UI has no such file");
  const auto& name = found->first;
  const auto* type = name.ends_with(".js")    ? "text/javascript; charset=utf-8"
                     : name.ends_with(".css") ? "text/css; charset=utf-8"
                     : name.ends_with(".svg") ? "image/svg+xml"
                                              : "text/html; charset=utf-8";
  return http_response{200,
                       {{"Content-Type", type},
                        {"Content-Security-Policy", page_policy},
                        {"Referrer-Policy", "same-origin"},
                        {"Cache-Control", "no-cache"}},
                       std::string{found->second}};
}

answer describe_client(const exchange& asked) {
  json_stream out;
  out.object().key("secure").boolean(is_authenticated(asked.who()));
  if (const auto& who = asked.who(); is_authenticated(who)) {
    out.key("name").text(who->name()).key("role").text(who->role());
    out.key("level").text(name_of(who->level()));
    if (who->has_project())
      out.key("project").text(who->project());
  }
  return uncached_json(out.end().take());
}

answer diagnose_cluster(master_reader& reader, const exchange& asked) {
  const doctor::survey leader{[&](session::ToolRequest request) {
    return reader.ask(std::move(request));
  }};
  auto seen
    = leader.take(!scope_of(asked.who()).empty() || project_of(asked.who()));
  if (!seen)
    return seen.error();
  auto found = doctor::diagnose(*seen);
  doctor::rank_findings(found);
  return uncached_json(to_json_answer(found));
}

answer diagnose_apps(master_reader& reader, const exchange& asked) {
  session::GetFrameworks query;
  query.set_without_usage(true);
  auto all = reader.list(&session::ToolRequest::mutable_get_frameworks, query,
                         &session::ToolResponse::mutable_frameworks);
  if (!all)
    return all.error();
  doctor::Diagnosis found;
  survey_schedulers(reader, *all, is_authenticated(asked.who()))
    .examine(*all, [&](const auto& /*framework*/, const auto& its) {
      found.MergeFrom(its);
    });
  doctor::rank_findings(found);
  return uncached_json(to_json_answer(found));
}

answer relay_exec(const master_handles& node, const exchange& asked) {
  if (asked.target.path.size() != 1 || asked.request.body.empty())
    return fail(errc::invalid_argument,
                "Post a whole call to /agora/exec/AGENT");
  master_reader reader{node, asked.who()};
  auto to = locate_agent(reader, asked);
  if (to)
    to->target = "/api/v1";
  else if (code_of(to.error()) == errc::not_leader)
    to = leader_destination(node, asked);
  return to ? relay_call(asked, *to) : to.error();
}

/// A route that reshapes its twin's answer.
leader_routes::row summary(std::string_view twin, const char* path, lane where,
                           decltype(&summarize_status) write,
                           const char* methods = "GET") {
  return beside_twin(
    twin, methods, path, where,
    [write](master_reader& reader, const exchange& asked) -> answer {
      json_stream out;
      if (auto bad = write(reader, asked, out.object()))
        return bad;
      return uncached_json(out.end().take());
    });
}

/// A route that has its twin's answer too.
leader_routes::row same_as(std::string_view twin, const char* methods,
                           const char* path, lane where) {
  return beside_twin(twin, methods, path, where,
                     std::bind_front(serve_twin, twin));
}

leader_routes::handler forwarded(const leader_routes& leader,
                                 decltype(&agent_destination) find) {
  return [find, via = leader.proxy](master_reader& reader,
                                    const exchange& asked) -> answer {
    auto to = find(reader, asked);
    if (!to && code_of(to.error()) == errc::unreachable)
      return not_forwarded(response_for(to.error()));
    static_assert(this_release == 25, "later schedulers hide them themselves");
    auto relayed = asked;
    if (find != agent_destination)
      relayed.reply = hiding_private_values(asked.request, asked.reply);
    return to ? forward_to(*via, relayed, *to) : to.error();
  };
}

/// The routes that are no row of the operator table, because they reshape or
/// combine its answers. A new request gets only a route below /agora/v1.
std::vector<leader_routes::row> leader_rows(const leader_routes& leader) {
  using enum permission;
  using enum lane;
  constexpr auto projects = true;
  constexpr auto no_projects = false;
  return {
    summary("getStatus", "agora/status", quick, summarize_status),
    summary("explainFramework", "agora/explain", quick, summarize_explanation),
    summary("listFrameworks", "agora/frameworks", quick, summarize_frameworks),
    summary("listAgents", "agora/agents", bulk, summarize_agents),
    summary("listDemands", "agora/demands", bulk, summarize_demands),
    summary("listTasks", "agora/changed-secrets", bulk,
            summarize_changed_secrets),
    summary("listReservations", "agora/reservations", bulk,
            summarize_reservations),
    summary("listRoles", "agora/roles", bulk, summarize_roles),
    summary("listTasks", "agora/tasks", bulk, summarize_tasks),
    beside_twin("queryHistory", "GET", "agora/history", bulk, serve_history),
    summary("listCredentials", "agora/credentials", bulk,
            summarize_credentials),
    summary("setMaintenance", "agora/maintenance", quick, change_maintenance,
            "POST"),
    beside_twin("drillZones", "POST", "agora/drill", bulk, serve_posted_drill),
    same_as("getNetwork", "GET", "agora/network", bulk),
    same_as("listChannels", "GET", "agora/notifications", quick),
    same_as("logOut", "POST", "agora/logout", quick),
    {"GET", "agora/doctor", view, bulk, projects, diagnose_cluster},
    {"GET", "agora/app-doctor", view, bulk, projects, diagnose_apps},
    {"POST", "agora/v1/advice", view, bulk, projects, serve_advice},
    {"POST", "agora/v1/drill", view, bulk, no_projects, serve_drill},
    {"GET", "agora/v1/zone-drill", view, bulk, no_projects, serve_zone_drill},
    {"POST", "agora/v1/moves", operate, bulk, projects, serve_move},
    {"POST", "agora/v1/restores", operate, bulk, projects, serve_restore},
    // The scheduler or the agent decides on more than `view`, by the ticket.
    {"GET, POST, DELETE", "agora/v1/rebalance", view, bulk, no_projects,
     serve_rebalance},
    {"GET, POST, PUT, PATCH, DELETE", "agora/services", view, quick, projects,
     forwarded(leader, services_destination)},
    {"GET, POST, PUT, PATCH, DELETE", "services", view, quick, projects,
     forwarded(leader, own_services_destination)},
    {"GET, POST", "agora/agent", view, quick, projects,
     forwarded(leader, agent_destination)},
  };
}

mesos::route_handler usage_route(const master_handles& node) {
  auto history = spawn_usage_history(*node.system, node.master);
  return [history, owned = own_actor(history)](exchange&) -> mesos::answer {
    auto samples = await_answer<std::string>(history, mesos::node_timeout,
                                             caf::get_atom::value);
    return uncached_json(samples ? *samples : R"({"samples":[]})");
  };
}

} // namespace

void add_web_api(router& routes, master_handles& node,
                 const mesos::leader_link& link, const std::string& version,
                 const std::map<std::string, std::string_view>& files) {
  // The page has the login, and no data.
  routes.add("ui", permission::none, lane::direct,
             std::bind_front(serve_ui_file, files), "GET, HEAD");
  // Unlike its twin it sends no request, so any master answers it at once.
  routes.add("agora/whoami", permission::identify, lane::direct,
             describe_client);
  routes.add("agora/usage", permission::view_cluster, lane::quick,
             for_projects<mesos::route_handler>(usage_route(node)));
  routes.add(
    "agora/exec", permission::operate, lane::attached,
    for_projects<mesos::route_handler>(std::bind_front(relay_exec, node)),
    "POST");
  auto sso = std::make_shared<sso_api>(link);
  sso->add_routes(routes);
  const leader_routes leader{routes, node};
  node.add_metrics
    = [sso, of_api = add_cluster_api(leader, version)](auto& all) {
        sso->add_metrics(all);
        of_api(all);
      };
  for (const auto& row : leader_rows(leader))
    leader.add(row);
}

} // namespace agora::web
