// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/route_table.hpp"

#include "actors/frameworks/service/api/definition_routes.hpp"
#include "actors/frameworks/service/api/request_body.hpp"
#include "actors/frameworks/service/api/route_handlers.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/http/route_pattern.hpp"

#include <algorithm>
#include <array>

namespace agora::service {

namespace {

constexpr auto plain = route_kind::handler;
constexpr auto with_body = route_kind::handler_with_body;

// clang-format off
constexpr auto all_routes = std::to_array<api_route>({
  {"GET", "v2/apps", "list_apps", plain, list_apps},
  {"GET", "v2/apps/+/tasks", "list_app_tasks", plain, list_app_tasks},
  {"GET", "v2/apps/+/versions", "list_app_versions", plain, list_app_versions},
  {"GET", "v2/apps/+/versions/?", "get_app_version", plain, get_app_version},
  {"GET", "v2/apps/+", "get_app", plain, get_app},
  {"POST", "v2/apps", "create_app", with_body, create_app},
  {"POST", "v2/apps/+/restart", "restart_app", plain, restart_app},
  {"PUT", "v2/apps", "update_apps", with_body, update_apps},
  {"PATCH", "v2/apps", "update_apps", with_body, update_apps},
  {"PUT", "v2/apps/+", "update_app", with_body, update_app},
  {"PATCH", "v2/apps/+", "update_app", with_body, update_app},
  {"DELETE", "v2/apps/+/tasks", "kill_app_tasks", plain, kill_app_tasks},
  {"DELETE", "v2/apps/+/tasks/?", "kill_app_task", plain, kill_app_task},
  {"DELETE", "v2/apps/+", "delete_app", plain, delete_app},
  {"GET", "v2/tasks", "list_tasks", plain, list_tasks},
  {"POST", "v2/tasks/delete", "kill_tasks", with_body, kill_tasks},
  {"GET", "v2/groups/*/versions", "list_group_versions",
   plain, list_group_versions},
  {"GET", "v2/groups/*/versions/?", "get_group", plain, get_group},
  {"GET", "v2/groups/*/apps", "list_group_apps", plain, list_group_apps},
  {"GET", "v2/groups/*", "get_group", plain, get_group},
  {"POST", "v2/groups/*", "create_group", with_body, create_group},
  {"PUT", "v2/groups/*/versions/?", "restore_group", plain, restore_group},
  {"PUT", "v2/groups/*", "update_group", with_body, update_group},
  {"PATCH", "v2/groups/*", "update_group", with_body, update_group},
  {"DELETE", "v2/groups/*", "delete_group", plain, delete_group},
  {"GET", "v2/pods", "list_pods", plain, list_pods},
  {"GET", "v2/pods/::status", "list_pod_statuses", plain, list_pod_statuses},
  {"GET", "v2/pods/+/::status", "get_pod_status", plain, get_pod_status},
  {"GET", "v2/pods/+/::versions", "list_pod_versions",
   plain, list_pod_versions},
  {"GET", "v2/pods/+/::versions/?", "get_pod", plain, get_pod},
  {"GET", "v2/pods/+", "get_pod", plain, get_pod},
  {"POST", "v2/pods", "create_pod", with_body, create_pod},
  {"PUT", "v2/pods/+", "update_pod", with_body, update_pod},
  {"DELETE", "v2/pods/+/::instances", "kill_pod_instances",
   with_body, kill_pod_instances},
  {"DELETE", "v2/pods/+/::instances/?", "kill_pod_instances",
   plain, kill_pod_instances},
  {"DELETE", "v2/pods/+", "delete_pod", plain, delete_pod},
  {"GET", "v2/deployments", "list_deployments", plain, list_deployments},
  {"DELETE", "v2/deployments/?", "cancel_deployment", plain, cancel_deployment},
  {"GET", "v2/queue", "list_queue", plain, list_queue},
  {"DELETE", "v2/queue/+/delay", "reset_delay", plain, reset_delay},
  {"GET", "v2/eventSubscriptions", "list_callbacks", plain, list_callbacks},
  {"POST", "v2/eventSubscriptions", "add_callback", plain, add_callback},
  {"DELETE", "v2/eventSubscriptions", "remove_callback",
   plain, remove_callback},
  {"GET", "v2/info", "get_info", plain, get_info},
  {"GET", "v2/leader", "get_leader", plain, get_leader},
  {"DELETE", "v2/leader", "abdicate", plain, abdicate},
  {"POST", "agora/definitions", "deploy_definitions",
   with_body, deploy_definitions},
  {"PUT", "agora/definitions", "deploy_definitions",
   with_body, deploy_definitions},
  {"GET", "agora/deployments/?", "get_deployment", plain, get_deployment},
  {"POST", "agora/restart/+", "restart_service", plain, restart_service},
  {"GET", "agora/volumes/+", "list_volumes", plain, list_volumes},
  {"GET", "agora/deleted", "list_deleted", plain, list_deleted},
  {"POST", "agora/restore/*", "restore_deleted", plain, restore_deleted},
  {"GET", "agora/explain/+", "explain_service", plain, explain_service},
  {"GET", "agora/frameworks/+", "get_framework", plain, get_framework},
  {"PUT", "agora/frameworks/+", "deploy_framework",
   with_body, deploy_framework},
  {"DELETE", "agora/frameworks/+", "remove_framework", plain, remove_framework},
  {"POST", "agora/tenants", "create_tenant", with_body, create_tenant},
  {"PATCH", "agora/tenants/?", "update_tenant", with_body, update_tenant},
  {"GET", "agora/catalog", "read_catalog", plain, get_catalog},
  {"GET", "agora/endpoints", "list_endpoints", plain, list_endpoints},
  {"PUT", "agora/balancers/?", "report_balancer",
   route_kind::heartbeat, report_balancer},
  {"DELETE", "agora/balancers/?", "remove_balancer", plain, remove_balancer},
  {"GET", "api/state", "get_bamboo_state", plain, get_bamboo_state},
  {"GET", "api/services", "list_rules", plain, list_rules},
  {"POST", "api/services", "put_rule", plain, put_rule},
  {"PUT", "api/services/+", "put_rule", plain, put_rule},
  {"DELETE", "api/services/+", "delete_rule", plain, delete_rule},
  {"GET", "agora/catalog/events", "read_catalog", route_kind::catalog_events},
  {"GET", "v2/events", "read_events", route_kind::events},
  {"GET", "agora/events", "read_events", route_kind::recent_events},
  {"GET", "tenants/+", "use_tenant", route_kind::tenant},
  {"POST", "tenants/+", "use_tenant", route_kind::tenant},
  {"PUT", "tenants/+", "use_tenant", route_kind::tenant},
  {"PATCH", "tenants/+", "use_tenant", route_kind::tenant},
  {"DELETE", "tenants/+", "use_tenant", route_kind::tenant},
  {"GET", "ping", "ping", route_kind::ping},
  {"GET", "metrics", "read_metrics", route_kind::metrics},
  {"GET", "metrics/prometheus", "read_metrics", route_kind::metrics},
});
// clang-format on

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

/// The name of a parameter that must be true or false and is neither.
std::string wrong_flag(const http_fields& query) {
  for (const auto* name :
       {"force", "dryRun", "partialUpdate", "scale", "wipe", "recursive"}) {
    auto value = ascii_lower(field_value(query, name));
    // Marathon's UI sends "scale=". An empty dryRun must not apply a change.
    auto is_given
      = !value.empty()
        || (name == std::string_view{"dryRun"}
            && std::ranges::count(query, name, &http_fields::value_type::first)
                 > 0);
    if (is_given && value != "true" && value != "false")
      return name;
  }
  return {};
}

} // namespace

permission api_route::needs() const {
  if (kind == route_kind::ping)
    return permission::none;
  if (kind == route_kind::metrics)
    return permission::view_metrics;
  // The tenant's scheduler decides.
  if (kind == route_kind::tenant)
    return permission::identify;
  if (action == "read_catalog")
    return permission::read_catalog;
  if (action.ends_with("_balancer"))
    return permission::balance;
  return writes() ? permission::operate : permission::view;
}

std::span<const api_route> api_routes() {
  return all_routes;
}

routed_request find_route(const http_request& request) {
  auto target = parse_target(request.target);
  if (!target)
    return {.refusal = message_response(400, "The URL has a malformed escape")};
  if (auto name = wrong_flag(target->query); !name.empty())
    return {.refusal = message_response(400, name + " must be true or false")};
  split_pod_suffix(target->path);
  std::string allowed;
  for (const auto& route : all_routes) {
    auto captures = match_route(route.pattern, target->path);
    if (!captures)
      continue;
    if (route.method == (request.method == "HEAD" ? "GET" : request.method))
      return {&route, std::move(*captures), std::move(target->query)};
    if (allowed.find(route.method) == std::string::npos)
      allowed.append(allowed.empty() ? "" : ", ").append(route.method);
  }
  if (allowed.empty())
    return {.refusal = message_response(404, "URI not found")};
  auto refusal = message_response(405, "Method not allowed");
  refusal.headers.emplace_back("Allow", allowed);
  return {.refusal = std::move(refusal)};
}

http_response run_route(const api_route& route, api_call& call) {
  constexpr size_t warnings_limit = 20;
  constexpr size_t warning_bytes = 300;
  if (route.writes() && route.kind != route_kind::heartbeat
      && call.machine.orphans.is_recovering())
    return unavailable(recovering_text);
  if (route.kind == with_body)
    if (auto refusal = parse_request_body(call))
      return *refusal;
  auto response = route.handler(call);
  auto& warnings = call.found.warnings;
  if (warnings.size() > warnings_limit) {
    warnings.resize(warnings_limit);
    warnings.emplace_back("there are more warnings");
  }
  for (const auto& warning : warnings)
    response.headers.emplace_back("Agora-Warning",
                                  warning.substr(0, warning_bytes));
  return response;
}

} // namespace agora::service
