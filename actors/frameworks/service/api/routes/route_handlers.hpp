// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/api/api_call.hpp"

namespace agora::service {

// The handlers that the route table names, by the file that defines them.

// app_routes.cpp
http_response list_apps(api_call& call);
http_response list_app_versions(api_call& call);
http_response get_app_version(api_call& call);
http_response get_app(api_call& call);
http_response create_app(api_call& call);
http_response restart_app(api_call& call);
http_response update_apps(api_call& call);
http_response update_app(api_call& call);
http_response delete_app(api_call& call);
http_response restart_service(api_call& call);

// console_route.cpp
http_response get_console(api_call& call);

// task_routes.cpp
http_response list_app_tasks(api_call& call);
http_response kill_app_tasks(api_call& call);
http_response kill_app_task(api_call& call);
http_response list_tasks(api_call& call);
http_response kill_tasks(api_call& call);
http_response kill_pod_instances(api_call& call);

// group_routes.cpp
http_response list_group_versions(api_call& call);
http_response get_group(api_call& call);
http_response list_group_apps(api_call& call);
http_response create_group(api_call& call);
http_response restore_group(api_call& call);
http_response update_group(api_call& call);
http_response delete_group(api_call& call);

// pod_routes.cpp
http_response list_pods(api_call& call);
http_response list_pod_statuses(api_call& call);
http_response get_pod_status(api_call& call);
http_response list_pod_versions(api_call& call);
http_response get_pod(api_call& call);
http_response create_pod(api_call& call);
http_response update_pod(api_call& call);
http_response delete_pod(api_call& call);

// deployment_routes.cpp
http_response list_deployments(api_call& call);
http_response cancel_deployment(api_call& call);
http_response list_queue(api_call& call);
http_response reset_delay(api_call& call);
http_response get_deployment(api_call& call);

// node_routes.cpp
http_response list_callbacks(api_call& call);
http_response add_callback(api_call& call);
http_response remove_callback(api_call& call);
http_response get_info(api_call& call);
http_response get_leader(api_call& call);
http_response abdicate(api_call& call);

// balancer_routes.cpp
http_response get_catalog(api_call& call);
http_response list_endpoints(api_call& call);
http_response report_balancer(api_call& call);
http_response remove_balancer(api_call& call);

/// What the balancers have reported about a service, as sentences.
json_array balancer_findings(const service_table& table, const std::string& id);

/// What the app publishes, and who may use its paths, as sentences.
json_array balancer_key_lines(const App& app);

// bamboo_routes.cpp
http_response get_bamboo_state(api_call& call);
http_response list_rules(api_call& call);
http_response put_rule(api_call& call);
http_response delete_rule(api_call& call);

inline constexpr size_t rules_limit = 10'000;

/// Reads and validates {Acl, Config}, whose keys may have any case.
result<RuleRecord> read_rule(const json_value& body, findings& found);

// site_routes.cpp
http_response get_site(api_call& call);
http_response apply_site(api_call& call);

// framework_routes.cpp
http_response get_framework(api_call& call);
http_response deploy_framework(api_call& call);
http_response remove_framework(api_call& call);
http_response create_tenant(api_call& call);
http_response update_tenant(api_call& call);

/// The 503 while frameworks and tenants cannot be changed.
std::optional<http_response> refusal_of_children(const api_call& call);

/// Holds the response back until the master has accepted the change of a
/// framework, and replaces it with a 422 if the master refuses.
void defer_to_master(api_call& call, const std::string& id);

// deletion_routes.cpp
http_response list_volumes(api_call& call);
http_response list_deleted(api_call& call);
http_response restore_deleted(api_call& call);
http_response forget_deleted(api_call& call);

/// The services that a planned change would delete, with their volumes.
json_array deletions_of(const service_table& table,
                        const deployment_steps& steps);

/// The 404 for an app, which says if it can be restored.
http_response explain_missing(const api_call& call);

/// How far the restore of a reservation is; empty if there is none.
std::string explain_restore(const api_call& call, const std::string& id);

// move_routes.cpp
http_response list_moves(api_call& call);
http_response move_instance(api_call& call);
http_response get_rebalance(api_call& call);
http_response start_rebalance(api_call& call);
http_response cancel_rebalance(api_call& call);

// volume_routes.cpp
http_response list_volume_users(api_call& call);
http_response list_workload(api_call& call);

/// Why a reservation waits for its data; empty if it does not.
std::string explain_data(const api_call& call, const service_entry& service,
                         const std::string& id);

// traffic_routes.cpp
http_response get_traffic(api_call& call);

// tenant_route.cpp
kit::route_result forward_to_tenant(const service_parts& view,
                                    const kit::api_call& call);

// doctor_routes.cpp
http_response diagnose_services(api_call& call);
http_response get_recent_log(api_call& call);

// health_routes.cpp
/// The parameter `since`, which a wait sends from its second request on.
result<timestamp> start_of_wait(const api_call& call, timestamp otherwise);
/// Versions with one definition may differ by `imageDigests`.
void add_image_digests(const service_entry& service, const Spec& version,
                       json_value& view);
/// Adds `urls` and `imageDigests` to the view of an app or a pod that has any.
void add_release_keys(const api_call& call, const service_entry& service,
                      json_value& view);

http_response list_health(api_call& call);

// explain_route.cpp
http_response explain_service(api_call& call);

} // namespace agora::service
