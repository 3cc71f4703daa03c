// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/route_table.hpp"

#include "actors/frameworks/definition/api/definition_api.hpp"
#include "actors/frameworks/service/api/project_routes.hpp"
#include "actors/frameworks/service/api/routes/canary_routes.hpp"
#include "actors/frameworks/service/api/routes/definition_routes.hpp"
#include "actors/frameworks/service/api/routes/operator_routes.hpp"
#include "actors/frameworks/service/api/routes/owner_routes.hpp"
#include "actors/frameworks/service/api/routes/release_routes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/api/routes/size_routes.hpp"
#include "actors/frameworks/service/api/routes/usage_routes.hpp"
#include "runtime/http/request_authentication.hpp"

#include <array>

namespace agora::service {

namespace {

struct state_handler {
  http_response (*run)(api_call&);
  kit::route_kind kind = kit::route_kind::state;
};

/// Parses JSON or YAML into `call.body` first.
template <auto Handler>
http_response with_body(api_call& call) {
  auto refusal = parse_request_body(call.request, call.body, call.found);
  return refusal ? *refusal : Handler(call);
}

/// For a change that cannot be rehearsed, and must not be made in its place.
template <auto Handler>
http_response without_dry_run(api_call& call) {
  return call.flag("dryRun")
           ? message_response(400, "dryRun is not supported here")
           : Handler(call);
}

namespace routes {

using enum permission;

// clang-format off
constexpr auto all = std::to_array<http_route<state_handler>>({
  {"GET", "v2/apps", "list_apps", view, {list_apps}},
  {"GET", "v2/apps/+/tasks", "list_app_tasks", view, {list_app_tasks}},
  {"GET", "v2/apps/+/versions", "list_app_versions", view, {list_app_versions}},
  {"GET", "v2/apps/+/versions/?", "get_app_version", view, {get_app_version}},
  {"GET", "v2/apps/+", "get_app", view, {get_app}},
  {"POST", "v2/apps", "create_app", operate, {with_body<create_app>}},
  {"POST", "v2/apps/+/restart", "restart_app", operate, {restart_app}},
  {"PUT, PATCH", "v2/apps", "update_apps", operate, {with_body<update_apps>}},
  {"PUT, PATCH", "v2/apps/+", "update_app", operate, {with_body<update_app>}},
  {"DELETE", "v2/apps/+/tasks", "kill_app_tasks", operate, {kill_app_tasks}},
  {"DELETE", "v2/apps/+/tasks/?", "kill_app_task", operate, {kill_app_task}},
  {"DELETE", "v2/apps/+", "delete_app", operate, {delete_app}},
  {"GET", "v2/tasks", "list_tasks", view, {list_tasks}},
  {"POST", "v2/tasks/delete", "kill_tasks", operate, {with_body<kill_tasks>}},
  {"GET", "v2/groups/*/versions", "list_group_versions",
   view, {list_group_versions}},
  {"GET", "v2/groups/*/versions/?", "get_group", view, {get_group}},
  {"GET", "v2/groups/*/apps", "list_group_apps", view, {list_group_apps}},
  {"GET", "v2/groups/*", "get_group", view, {get_group}},
  {"POST", "v2/groups/*", "create_group", operate, {with_body<create_group>}},
  {"PUT", "v2/groups/*/versions/?", "restore_group", operate, {restore_group}},
  {"PUT, PATCH", "v2/groups/*", "update_group",
   operate, {with_body<update_group>}},
  {"DELETE", "v2/groups/*", "delete_group", operate, {delete_group}},
  {"GET", "v2/pods", "list_pods", view, {list_pods}},
  {"GET", "v2/pods/::status", "list_pod_statuses", view, {list_pod_statuses}},
  {"GET", "v2/pods/+/::status", "get_pod_status", view, {get_pod_status}},
  {"GET", "v2/pods/+/::versions", "list_pod_versions",
   view, {list_pod_versions}},
  {"GET", "v2/pods/+/::versions/?", "get_pod", view, {get_pod}},
  {"GET", "v2/pods/+", "get_pod", view, {get_pod}},
  {"POST", "v2/pods", "create_pod", operate, {with_body<create_pod>}},
  {"PUT", "v2/pods/+", "update_pod", operate, {with_body<update_pod>}},
  {"DELETE", "v2/pods/+/::instances", "kill_pod_instances",
   operate, {with_body<kill_pod_instances>}},
  {"DELETE", "v2/pods/+/::instances/?", "kill_pod_instances",
   operate, {kill_pod_instances}},
  {"DELETE", "v2/pods/+", "delete_pod", operate, {delete_pod}},
  {"GET", "v2/deployments", "list_deployments", view, {list_deployments}},
  {"DELETE", "v2/deployments/?", "cancel_deployment",
   operate, {cancel_deployment}},
  {"GET", "v2/queue", "list_queue", view, {list_queue}},
  {"DELETE", "v2/queue/+/delay", "reset_delay",
   operate, {without_dry_run<reset_delay>}},
  {"GET", "v2/eventSubscriptions", "list_callbacks", view, {list_callbacks}},
  {"POST", "v2/eventSubscriptions", "add_callback",
   operate, {without_dry_run<add_callback>}},
  {"DELETE", "v2/eventSubscriptions", "remove_callback",
   operate, {without_dry_run<remove_callback>}},
  {"GET", "v2/info", "get_info", view, {get_info}},
  {"GET", "v2/leader", "get_leader", view, {get_leader}},
  {"DELETE", "v2/leader", "abdicate", operate, {without_dry_run<abdicate>}},
  {"POST, PUT", "agora/definitions", "deploy_definitions",
   operate, {with_body<deploy_definitions>}},
  {"GET", "agora/definitions/+", "get_definition", view, {get_definition}},
  {"PUT", "agora/definitions/+", "edit_definition",
   operate, {with_body<edit_definition>}},
  {"GET", "agora/keys", "list_keys", view, {list_keys}},
  {"GET", "agora/site", "get_site", view, {get_site}},
  {"POST", "agora/site", "apply_site", operate, {with_body<apply_site>}},
  {"GET", "agora/projects", "list_projects", view, {list_projects}},
  {"GET", "agora/projects/?/releases", "list_releases", view, {list_releases}},
  {"GET", "agora/projects/?/releases/?", "get_release", view, {get_release}},
  {"POST", "agora/projects/?/rollback", "roll_back_project",
   operate, {roll_back_project}},
  {"POST", "agora/projects/?/cancel", "cancel_release",
   operate, {cancel_release}},
  {"DELETE", "agora/projects/?/releases", "forget_project",
   operate, {forget_project}},
  {"GET", "agora/projects/?/variables", "get_variables",
   operate, {get_variables}},
  {"PATCH", "agora/projects/?/variables", "set_variables",
   operate, {set_variables}},
  {"PATCH", "agora/projects/?/shares", "set_shares", operate, {set_shares}},
  {"PUT", "agora/projects/?/branch", "set_branch", operate, {set_branch}},
  {"GET", "agora/projects/?/source", "get_source", operate, {get_source}},
  {"PUT", "agora/projects/?/source", "set_source", operate, {set_source}},
  {"POST", "agora/projects/?/sent-files", "announce_upload",
   operate, {announce_upload}},
  {"GET", "agora/console/+", "get_console", operate, {get_console}},
  {"GET", "agora/deployments/?", "get_deployment", view, {get_deployment}},
  {"GET", "agora/canary/+", "get_canary", view, {get_canary}},
  {"POST", "agora/promote/+", "promote_canary", operate, {promote_canary}},
  {"POST", "agora/rollback/+", "roll_back_canary", operate, {roll_back_canary}},
  {"GET", "agora/rollback/+", "get_rollback", view, {get_rollback}},
  {"POST", "agora/restart/+", "restart_service", operate, {restart_service}},
  {"GET", "agora/usage/+", "get_usage", view, {get_usage}},
  {"PUT", "agora/size/+", "resize_app", operate, {with_body<resize_app>}},
  {"GET", "agora/volumes/+", "list_volumes", view, {list_volumes}},
  {"GET", "agora/volume-users", "list_volume_users", view, {list_volume_users}},
  {"GET", "agora/workload", "list_workload", view, {list_workload}},
  {"GET", "agora/moves/*", "list_moves", view, {list_moves}},
  {"POST", "agora/moves/+", "move_instance",
   operate, {with_body<move_instance>}},
  {"GET", "agora/rebalance/*", "get_rebalance", view, {get_rebalance}},
  {"POST", "agora/rebalance/*", "start_rebalance",
   operate, {with_body<start_rebalance>}},
  {"DELETE", "agora/rebalance/*", "cancel_rebalance",
   operate, {cancel_rebalance}},
  {"PUT", "agora/owners/?", "report_owner",
   operate, {with_body<report_owner>, kit::route_kind::heartbeat}},
  {"PUT", "agora/operators/?", "start_operator", operate, {start_operator}},
  {"POST", "agora/replace/+", "replace_instance", operate, {replace_instance}},
  {"GET", "agora/deleted", "list_deleted", view, {list_deleted}},
  {"DELETE", "agora/deleted/*", "forget_deleted", operate, {forget_deleted}},
  {"POST", "agora/restore/*", "restore_deleted", operate, {restore_deleted}},
  {"GET", "agora/doctor", "diagnose_services", view, {diagnose_services}},
  {"GET", "agora/doctor/log", "get_recent_log", operate, {get_recent_log}},
  {"GET", "agora/health/*", "list_health", view, {list_health}},
  {"GET", "agora/explain/+", "explain_service", view, {explain_service}},
  {"GET", "agora/frameworks/+", "get_framework", view, {get_framework}},
  {"PUT", "agora/frameworks/+", "deploy_framework",
   operate, {with_body<deploy_framework>}},
  {"DELETE", "agora/frameworks/+", "remove_framework",
   operate, {remove_framework}},
  {"POST", "agora/tenants", "create_tenant",
   operate, {with_body<create_tenant>}},
  {"PATCH", "agora/tenants/?", "update_tenant",
   operate, {with_body<update_tenant>}},
  {"GET", "agora/catalog", "read_catalog", read_catalog, {get_catalog}},
  {"GET", "agora/endpoints", "list_endpoints", view, {list_endpoints}},
  {"GET", "agora/traffic/+", "get_traffic", view, {get_traffic}},
  {"PUT", "agora/balancers/?", "report_balancer",
   balance, {report_balancer, kit::route_kind::heartbeat}},
  {"DELETE", "agora/balancers/?", "remove_balancer",
   balance, {without_dry_run<remove_balancer>}},
  {"GET", "api/state", "get_bamboo_state", view, {get_bamboo_state}},
  {"GET", "api/services", "list_rules", view, {list_rules}},
  {"POST", "api/services", "put_rule", operate, {without_dry_run<put_rule>}},
  {"PUT", "api/services/+", "put_rule", operate, {without_dry_run<put_rule>}},
  {"DELETE", "api/services/+", "delete_rule",
   operate, {without_dry_run<delete_rule>}},
});
// clang-format on

} // namespace routes

/// Runs a handler, and adds its warnings as Agora-Warning headers.
kit::route_result run_route(state_handler handler, api_call call) {
  auto changes = kit::is_change(call.request)
                 && handler.kind != kit::route_kind::heartbeat;
  if (changes && call.view.orphans.is_recovering())
    return {unavailable(recovering_text)};
  // The admin tool may reset a delay twice under the key of one restore.
  auto name = changes && handler.run != without_dry_run<reset_delay>
                ? kit::receipt_name_of(call)
                : kit::receipt_name{};
  // Nothing is changed, so nothing is audited.
  if (auto earlier = call.view.receipts.find(name))
    return {.response = std::move(earlier), .is_dry_run = true};
  auto response = handler.run(call);
  add_warning_headers(response, call.found);
  call.sending.response = std::move(response);
  if (!name.key.empty() && kit::needs_receipt(call.sending))
    call.commands.add_receipt(name, *call.sending.response);
  return std::move(call.sending);
}

} // namespace

std::vector<kit::api_route> state_routes(service_machine& machine,
                                         const std::string& epoch) {
  std::vector<kit::api_route> bound;
  auto notes = std::make_shared<owner_notes>();
  for (const auto& route : routes::all) {
    std::function<kit::route_result(const kit::api_call&)> run
      = [&machine, &epoch, &route, notes](const kit::api_call& call) {
          if (auto denied = check_project_path(route.action, call,
                                               machine.view().context.table))
            return kit::route_result{access_response(denied)};
          return run_route(route.handler, {call, machine.view(),
                                           machine.commands(), epoch, *notes});
        };
    if (is_project_action(route.action))
      run = for_projects(std::move(run));
    bound.push_back({route.methods,
                     route.pattern,
                     route.action,
                     route.needs,
                     {run, route.handler.kind}});
  }
  return bound;
}

} // namespace agora::service
