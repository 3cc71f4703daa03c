// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/project_routes.hpp"

#include "runtime/json/json_codec.hpp"
#include "runtime/validation/project_reach.hpp"

#include "agora/session/tool.pb.h"

#include <algorithm>

namespace agora::service {

namespace {

/// What the first capture of a route is.
enum class subject : uint8_t {
  closed,
  /// There is none. The handler lists only the project's services, or calls
  /// refuse_project_change.
  any,
  service_or_group,
  /// The same, or the root group, which is then treated as `any`.
  group_or_root,
  deployment,
};

subject subject_of(std::string_view action) {
  auto is_among = [action](std::initializer_list<std::string_view> actions) {
    return std::ranges::count(actions, action) > 0;
  };
  // clang-format off
  if (is_among({"list_apps", "create_app", "update_apps", "list_tasks",
                "kill_tasks", "list_pods", "list_pod_statuses", "create_pod",
                "list_deployments", "list_queue", "get_info", "get_leader",
                "deploy_definitions", "list_keys", "get_site", "apply_site",
                "list_volume_users", "list_deleted", "diagnose_services",
                "list_endpoints", "list_projects", "start_operator"}))
    return subject::any;
  if (is_among({"list_app_tasks", "list_app_versions", "get_app_version",
                "get_app", "restart_app", "update_app", "kill_app_tasks",
                "kill_app_task", "delete_app", "list_group_versions",
                "get_group", "list_group_apps", "restore_group", "delete_group",
                "get_pod_status", "list_pod_versions", "get_pod", "update_pod",
                "kill_pod_instances", "delete_pod", "reset_delay",
                "get_definition", "edit_definition", "get_canary",
                "promote_canary", "roll_back_canary", "get_rollback",
                "restart_service", "get_usage", "resize_app", "list_volumes",
                "list_moves", "move_instance", "restore_deleted",
                "forget_deleted",
                "explain_service", "get_traffic", "list_releases",
                "get_release", "roll_back_project", "forget_project",
                "get_console", "get_variables", "set_variables", "set_shares",
                "get_source", "set_source", "cancel_release",
                "announce_upload", "set_branch"}))
    return subject::service_or_group;
  // clang-format on
  if (is_among({"create_group", "update_group", "list_health"}))
    return subject::group_or_root;
  return is_among({"get_deployment", "cancel_deployment"}) ? subject::deployment
                                                           : subject::closed;
}

status check_id(const project_scope& project, const kit::api_call& call,
                const service_table& table) {
  auto id = "/" + call.captures.at(0);
  if (id == project.group && table.find(id) == nullptr)
    return {};
  if (!project.contains(id))
    return outside_of(project);
  if (!kit::is_change(call.request))
    return {};
  // The rollback of a canary cancels its deployment.
  const auto* service = table.find(id);
  const auto* lock = service != nullptr && service->has_canary()
                       ? table.lock_of(*service)
                       : nullptr;
  return lock != nullptr ? check_project_deployment(project, table, *lock)
                         : check_project_service(project, table, id);
}

status check_deployment_id(const project_scope& project,
                           const kit::api_call& call,
                           const service_table& table) {
  const auto& id = call.captures.at(0);
  if (auto running = table.deployments.find(id);
      running != table.deployments.end())
    return kit::is_change(call.request)
               || !has_deployment(project, running->second)
             ? check_project_deployment(project, table, running->second)
             : status{};
  if (auto ended = table.ended_deployments.find(id);
      ended != table.ended_deployments.end())
    for (const auto& member : ended->second.named_services())
      if (!project.contains(member))
        return outside_of(project);
  return {};
}

bool is_project_sample(const project_scope& project, json_value sample) {
  sample.take("id");
  session::PreviewDemand asked;
  if (from_json(to_json(sample), asked))
    return false;
  // The job scheduler and a tenant's have put their roles into the samples.
  return project.has_role(asked.demand().role())
         && std::ranges::all_of(sample["volumes"].items(),
                                [&](const json_value& id) {
                                  return project.contains(id.text());
                                })
         && std::ranges::all_of(asked.user_lists(),
                                [&](const auto& name) {
                                  return project.may_use_secret(name);
                                })
         && std::ranges::all_of(asked.tasks(), [&](const auto& task) {
              return reach_of(project, task, true).empty();
            });
}

} // namespace

bool is_project_action(std::string_view action) {
  return subject_of(action) != subject::closed;
}

status check_project_path(std::string_view action, const kit::api_call& call,
                          const service_table& table) {
  auto project = project_of(call);
  switch (project ? subject_of(action) : subject::any) {
    case subject::any:
      return {};
    case subject::service_or_group:
      return check_id(project, call, table);
    case subject::group_or_root:
      return call.captures.at(0).empty() ? status{}
                                         : check_id(project, call, table);
    case subject::deployment:
      return check_deployment_id(project, call, table);
    default:
      return outside_of(project);
  }
}

status check_project_samples(const project_scope& project,
                             const json_value& plan) {
  if (project)
    for (const auto& sample : plan["samples"].items())
      if (!is_project_sample(project, sample))
        return outside_of(project);
  return {};
}

} // namespace agora::service
