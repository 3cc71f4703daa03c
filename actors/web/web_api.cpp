// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/web_api.hpp"

#include "actors/doctor/checks.hpp"
#include "actors/doctor/survey.hpp"
#include "actors/notify/requests.hpp"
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
#include "runtime/http/request_authentication.hpp"
#include "runtime/http/viewer_reply.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/security/project_access.hpp"

#include "agora/network/requests.pb.h"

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

answer end_login(master_reader& reader, const exchange& asked) {
  auto given
    = parse_authorization(field_value(asked.request.headers, "Authorization"));
  session::ToolRequest request;
  request.set_end_login(given ? given->token : "");
  auto done = reader.ask(std::move(request));
  if (!done)
    return done.error();
  return uncached_json("{}");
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

answer describe_network(master_reader& reader, const exchange&) {
  session::ToolRequest request;
  request.set_get_network("");
  auto response = reader.ask(std::move(request));
  if (!response)
    return response.error();
  network::Overview seen;
  if (!seen.ParseFromString(response->network()))
    return fail(errc::malformed_message, "The master's answer is malformed");
  return uncached_json(to_json_answer(seen));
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

answer list_channels(master_reader& reader, const exchange&) {
  auto list = notify::ask(reader, notify::Request::LIST);
  return list ? answer{uncached_json(to_json_answer(*list))} : list.error();
}

leader_routes::handler summary(decltype(&summarize_status) write) {
  return [write](master_reader& reader, const exchange& asked) -> answer {
    json_stream out;
    if (auto bad = write(reader, asked, out.object()))
      return bad;
    return uncached_json(out.end().take());
  };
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

} // namespace

void add_web_api(router& routes, master_handles& node,
                 const mesos::leader_link& link, const std::string& version,
                 const std::map<std::string, std::string_view>& files) {
  // The page has the login, and no data.
  routes.add("ui", permission::none, lane::direct,
             std::bind_front(serve_ui_file, files), "GET, HEAD");
  routes.add("agora/whoami", permission::identify, lane::direct,
             describe_client);
  routes.add("agora/usage", permission::view_cluster, lane::quick,
             for_projects<mesos::route_handler>(
               [history = std::make_shared<usage_history>(node)](exchange&) {
                 return uncached_json(history->to_json());
               }));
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
  auto add_read = [&](const char* path, lane where, auto write) {
    leader.add(path, "GET", permission::view, where, summary(write));
  };
  add_read("agora/status", lane::quick, summarize_status);
  add_read("agora/explain", lane::quick, summarize_explanation);
  add_read("agora/frameworks", lane::quick, summarize_frameworks);
  add_read("agora/agents", lane::bulk, summarize_agents);
  add_read("agora/demands", lane::bulk, summarize_demands);
  add_read("agora/changed-secrets", lane::bulk, summarize_changed_secrets);
  add_read("agora/reservations", lane::bulk, summarize_reservations);
  add_read("agora/roles", lane::bulk, summarize_roles);
  add_read("agora/tasks", lane::bulk, summarize_tasks);
  leader.add("agora/history", "GET", permission::view, lane::bulk,
             serve_history);
  leader.add("agora/credentials", "GET", permission::administer, lane::bulk,
             summary(summarize_credentials));
  leader.add("agora/doctor", "GET", permission::view, lane::bulk,
             diagnose_cluster);
  leader.add("agora/app-doctor", "GET", permission::view, lane::bulk,
             diagnose_apps);
  leader.add("agora/drill", "POST", permission::view, lane::bulk,
             serve_posted_drill);
  leader.add("agora/v1/advice", "POST", permission::view, lane::bulk,
             serve_advice);
  leader.add("agora/v1/drill", "POST", permission::view, lane::bulk,
             serve_drill);
  leader.add("agora/v1/zone-drill", "GET", permission::view, lane::bulk,
             serve_zone_drill);
  leader.add("agora/v1/moves", "POST", permission::operate, lane::bulk,
             serve_move);
  leader.add("agora/v1/restores", "POST", permission::operate, lane::bulk,
             serve_restore);
  // The scheduler decides on more than `view`, by the ticket.
  leader.add("agora/v1/rebalance", "GET, POST, DELETE", permission::view,
             lane::bulk, serve_rebalance);
  leader.add("agora/network", "GET", permission::view, lane::bulk,
             describe_network);
  leader.add("agora/notifications", "GET", permission::view, lane::quick,
             list_channels);
  leader.add("agora/logout", "POST", permission::view, lane::quick, end_login);
  leader.add("agora/maintenance", "POST", permission::administer, lane::quick,
             summary(change_maintenance));
  // The destination decides on more than `view`, by the ticket.
  leader.add("agora/services", "GET, POST, PUT, PATCH, DELETE",
             permission::view, lane::quick,
             forwarded(leader, services_destination));
  leader.add("services", "GET, POST, PUT, PATCH, DELETE", permission::view,
             lane::quick, forwarded(leader, own_services_destination));
  leader.add("agora/agent", "GET, POST", permission::view, lane::quick,
             forwarded(leader, agent_destination));
}

} // namespace agora::web
