// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/service_api.hpp"

#include "actors/frameworks/kit/api_frontend.hpp"
#include "actors/frameworks/kit/metric_json.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/project_routes.hpp"
#include "actors/frameworks/service/api/route_table.hpp"
#include "actors/frameworks/service/api/routes/operator_routes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/api/routes/usage_routes.hpp"
#include "actors/frameworks/service/api/service_metrics.hpp"
#include "actors/frameworks/service/api/verdict_judge.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/metrics/latencies.hpp"
#include "runtime/security/security_counters.hpp"
#include "runtime/workers/runtime_report.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// A pod's path has its sub-resource in its last segment: "web::status".
void split_pod_suffix(std::vector<std::string>& path) {
  for (size_t i = 2; i < path.size() && path[1] == "pods"; ++i) {
    auto at = path[i].find("::");
    if (at != std::string::npos && at > 0) {
      path.insert(path.begin() + static_cast<ptrdiff_t>(i) + 1,
                  path[i].substr(at));
      path[i].resize(at);
      return;
    }
  }
}

/// Discovery asks this with the tokens of its own clients.
kit::route_result describe_caller(const kit::api_call& call) {
  const auto& who = call.request.principal;
  auto project = project_of(call);
  // A caller that ignores `project` would give the token its whole role.
  if (project && !call.flag("knowsProjects"))
    return {access_response(outside_of(project))};
  json_value body = json_object{{"secure", is_authenticated(who)}};
  if (is_authenticated(who)) {
    body.set("name", who->name());
    body.set("role", who->role());
    body.set("level", agora::name_of(who->level()));
  }
  if (project)
    body.set("project", project.group);
  return {json_response(body)};
}

} // namespace

service_api::service_api(service_machine& machine, std::string epoch,
                         master_queries masters)
  : machine_(machine), epoch_(std::move(epoch)), masters_(std::move(masters)) {
  auto& releases = machine.commands().releases();
  releases.check_rights
    = [&table = machine.view().context.table](const rollback_plan& plan,
                                              const project_scope& project) {
        return check_project_rollback(project, table, plan);
      };
  releases.judge = [&view = machine.view(), own = epoch_](
                     const service_entry& service, timestamp since) {
    auto found = verdict_judge{view, own}.of_project_app(service, since);
    return app_verdict{found.message, found.is == verdict::state::failed};
  };
}

std::vector<kit::api_route> service_api::routes() {
  using kind = kit::route_kind;
  auto own = [this](auto member) {
    return std::bind_front(member, this);
  };
  auto open = for_projects<decltype(kit::route_handler::run)>;
  auto to_operator
    = open(std::bind_front(forward_to_operator, std::cref(machine_.view())));
  auto all = state_routes(machine_, epoch_);
  // clang-format off
  all.insert(all.end(), {
    {"GET", "agora/catalog/events", "read_catalog", permission::read_catalog,
     {own(&service_api::open_catalog_stream), kind::stream}},
    {"GET", "v2/events", "read_events", permission::view,
     {open(own(&service_api::open_stream)), kind::stream}},
    {"GET", "agora/events", "read_events", permission::view,
     {open(std::bind_front(&kit::event_hub::list_recent, &events_)),
      kind::direct}},
    // The tenant's scheduler decides what the client may do.
    {"GET, POST, PUT, PATCH, DELETE", "tenants/+", "use_tenant",
     permission::identify,
     {std::bind_front(forward_to_tenant, std::cref(machine_.view())),
      kind::direct}},
    {"GET", "agora/operators/?/+", "use_operator", permission::view,
     {to_operator, kind::direct}},
    {"POST, PUT, PATCH, DELETE", "agora/operators/?/+", "use_operator",
     permission::operate, {to_operator, kind::direct}},
    {"GET", "agora/hosts", "read_catalog", permission::read_catalog,
     {own(&service_api::list_hosts), kind::local}},
    {"POST", "agora/obstacles", "list_obstacles", permission::operate,
     {open(own(&service_api::list_obstacles)), kind::local}},
    {"GET", "agora/whoami", "whoami", permission::identify,
     {describe_caller, kind::local}},
    {"GET", "metrics", "read_metrics", permission::view_metrics,
     {own(&service_api::metrics), kind::local}},
    {"GET", "metrics/prometheus", "read_metrics", permission::view_metrics,
     {own(&service_api::metrics), kind::local}}});
  // clang-format on
  return all;
}

status service_api::prepare_target(http_target& target) const {
  split_pod_suffix(target.path);
  return kit::check_flags(
    target.query, {"force", "dryRun", "partialUpdate", "rollback", "scale",
                   "wipe", "recursive", "full", "stopped", "unhealthy", "pull",
                   "strict", "replaceFailed", "knowsProjects", "short"});
}

kit::route_result service_api::list_hosts(const kit::api_call& /*call*/) const {
  auto body = masters_.hosts ? masters_.hosts() : "";
  if (body.empty())
    return {kit::unavailable("The master has not listed the hosts yet")};
  return {http_response{
    200, {{"Content-Type", "application/json"}}, std::move(body)}};
}

kit::route_result service_api::list_obstacles(const kit::api_call& call) const {
  auto plan = parse_json(call.request.body);
  if (!plan || !(*plan)["samples"].is<json_array>())
    return {message_response(
      400, "Post the answer of a dry run with embed=agora; it has `samples`")};
  if (auto denied = check_project_samples(project_of(call), *plan))
    return {access_response(denied)};
  if (!masters_.obstacles)
    return {message_response(501, "This scheduler cannot ask the masters")};
  masters_.obstacles(std::move(*plan), call.reply);
  return {};
}

kit::route_result service_api::open_stream(const kit::api_call& call) {
  auto opened = events_.open_stream(call);
  if (!opened.response)
    machine_.commands().publish(events::stream_attached,
                                {{"remoteAddress", call.request.peer}});
  return opened;
}

kit::route_result service_api::open_catalog_stream(const kit::api_call& call) {
  auto last_id = field_value(call.request.headers, "Last-Event-ID");
  if (!catalog_events_.resumes_after(last_id))
    return {message_response(
      410, "Cannot resume after this Last-Event-ID; read /agora/catalog")};
  if (!catalog_events_.subscribe(call.reply, {}, last_id, call.request.peer))
    return {unavailable("Too many event streams are open")};
  catalog_events_.keep_alive();
  return {};
}

void service_api::note_detached(const std::string& peer) {
  machine_.commands().publish(events::stream_detached,
                              {{"remoteAddress", peer}});
}

void service_api::keep_streams_alive() {
  events_.keep_alive();
  catalog_events_.keep_alive();
}

void service_api::close_streams() {
  events_.close_all();
  catalog_events_.close_all();
}

void service_api::publish(std::vector<kit::api_event>&& events) {
  auto changes
    = std::stable_partition(events.begin(), events.end(), [](const auto& one) {
        return one.type != catalog_event_type;
      });
  catalog_events_.publish({changes, events.end()});
  events.erase(changes, events.end());
  callbacks_.publish(machine_.view().context.table.callbacks, events);
  events_.publish(std::move(events));
}

kit::route_result service_api::metrics(const kit::api_call& call) const {
  const auto& request = call.request;
  auto is_active = call.frontend.is_active();
  std::vector<metric> all{
    {"active", "1 for the active scheduler, 0 for any other.",
     is_active ? 1.0 : 0.0},
    {"api_requests_total", "Requests to the API.",
     static_cast<double>(call.frontend.requests())},
    {"event_streams", "Open event streams.",
     static_cast<double>(events_.streams())},
    {"events_total", "Events published.",
     static_cast<double>(events_.published())},
    {"callback_failures_total", "Events not delivered to a callback.",
     static_cast<double>(callbacks_.undelivered())}};
  if (is_active)
    add_state_metrics(all, machine_.view());
  for (auto& one : all)
    one.name.insert(0, "agora_services_");
  if (request.target.find("/prometheus") == std::string::npos
      && field_value(request.headers, "Accept").find("text/plain")
           == std::string::npos)
    return {json_response(kit::metrics_as_json(all))};
  if (is_active) {
    add_framework_metrics(all, machine_.view().directory);
    add_health_metrics(all, machine_.view());
    add_traffic_metrics(all, machine_.view());
    add_usage_metrics(all, machine_.view());
  }
  return {http_response{200,
                        {{"Content-Type", kit::prometheus_type}},
                        to_prometheus_text(all)
                          + to_prometheus_text(security_metrics())
                          + latency_metrics_text() + runtime_metrics_text()}};
}

} // namespace agora::service
