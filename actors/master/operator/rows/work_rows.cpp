// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/call_access.hpp"
#include "actors/master/demands/demand_listings.hpp"
#include "actors/master/operator/rows/row_parts.hpp"
#include "actors/master/operator/tool_listings.hpp"
#include "actors/master/tasks/task_kills.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/validation/project_reach.hpp"

#include "agora/history/queries.pb.h"

namespace agora::operator_rows {

namespace {

status list_tasks(const tool_listings& lists, const ToolRequest& request,
                  ToolResponse& out) {
  lists.tasks(request.get_tasks(), *out.mutable_tasks());
  return {};
}

status list_reservations(const tool_listings& lists, const ToolRequest& request,
                         ToolResponse& out) {
  lists.reservations(request.get_reservations(), *out.mutable_reservations());
  return {};
}

status list_framework_state(const tool_listings& lists,
                            const ToolRequest& request, ToolResponse& out) {
  auto list = lists.framework_state(request.get_framework_state());
  if (!list)
    return std::move(list.error());
  *out.mutable_framework_state() = std::move(*list);
  return {};
}

void list_frameworks(const tool_listings& lists, const share_report& shares,
                     const ToolRequest& request, ToolResponse& out) {
  lists.frameworks(request.get_frameworks(), shares, *out.mutable_frameworks());
}

void list_roles(const tool_listings& lists, const share_report& shares,
                const ToolRequest& request, ToolResponse& out) {
  lists.roles(request.get_roles(), shares, *out.mutable_roles());
}

template <auto Part>
request_target framework_in(const ToolRequest& request,
                            const cluster_state& state) {
  const auto& id = (request.*Part)().framework_id();
  return {framework_scope(state, id), id.value()};
}

request_target killed_task(const ToolRequest& request,
                           const cluster_state& state) {
  const auto& kill = request.kill_task();
  return {framework_scope(state, kill.framework_id()), kill.task_id().value()};
}

request_target previewed_demand(const ToolRequest& request,
                                const cluster_state& state) {
  return request.preview_demand().has_framework_id()
           ? framework_in<&ToolRequest::preview_demand>(request, state)
           : request_target{request.preview_demand().demand().role()};
}

/// A role's share is set from above it.
request_target weighted_role(const ToolRequest& request, const cluster_state&) {
  const auto& change = request.set_weight();
  return {std::string{parent_role(change.role())}, change.ShortDebugString()};
}

/// Likewise. With force, it could take guarantees from other tenants.
request_target quota_role(const ToolRequest& request, const cluster_state&) {
  const auto& change = request.set_quota();
  return {change.force() ? "" : std::string{parent_role(change.role())},
          change.ShortDebugString()};
}

/// The cursor of a short page would name what the answer omits.
template <auto Query>
status unpaged_for_tenant(const access_check& check) {
  if (!check.who->role().empty())
    (check.request.*Query)()->mutable_page()->clear_limit();
  return check.for_subject();
}

template <auto Query>
status within_own_role(const access_check& check) {
  auto* query = (check.request.*Query)();
  if (!is_within_role(query->within_role(), check.who->role()))
    query->set_within_role(check.who->role());
  return check.for_subject();
}

status authorize_preview(const access_check& check) {
  if (const auto& own = check.who->role(); !own.empty()) {
    auto& demand = *check.request.mutable_preview_demand()->mutable_demand();
    if (demand.role().empty() || demand.role() == "*")
      demand.set_role(own);
    if (auto denied = authorize(check.who, permission::view, demand.role()))
      return denied;
  }
  return check.for_subject();
}

status authorize_quota(const access_check& check) {
  if (auto denied = check.for_subject())
    return denied;
  return authorize_guarantees(check.who, check.state,
                              check.request.set_quota().guarantees());
}

status own_tasks(const access_check& check) {
  auto project = project_of(check.who);
  check.request.mutable_get_tasks()->set_within_role(project.tenant);
  check.request.mutable_get_tasks()->set_within_project(project.group);
  return check.for_project();
}

status own_demands(const access_check& check) {
  check.request.mutable_get_demands()->set_within_role(
    project_of(check.who).tenant);
  return check.for_project();
}

status own_scheduler(const access_check& check) {
  auto view = view_of(check);
  auto& asked = *check.request.mutable_explain_framework();
  if (asked.role().empty())
    asked.set_role(view.project.tenant.empty() ? "*" : view.project.tenant);
  return check.for_project(view.has(asked.framework_id())
                           && view.project.has_role(asked.role()));
}

status own_task(const access_check& check) {
  if (auto denied = check.for_project())
    return denied;
  auto view = view_of(check);
  const auto& kill = check.request.kill_task();
  const auto& id = kill.task_id().value();
  if (!view.has(kill.framework_id()) || !view.project.has_task(id))
    return outside_of(view.project);
  const auto* task = view.state.find_task(
    {id_of<framework_id>(kill.framework_id()), task_id{id}});
  // A launch in flight cannot be judged yet.
  if (task == nullptr)
    return fail(errc::not_found, "task " + id + " is not known, or has ended");
  v1::TaskInfo info;
  info.ParseFromString(task->task_info);
  auto reach = view.project.has_role(task->role.text())
                 ? reach_of(view.project, info, static_cast<bool>(task->group))
                 : "another role";
  return reach.empty() || task->terminal()
           ? status{}
           : refuse_foreign("task " + id, reach);
}

} // namespace

std::vector<operator_row> work_rows() {
  // clang-format off
  return {
    {.name = "get_tasks", .kind = kind::read, .needs = permission::view_cluster,
     .handler = &list_tasks,
     .authorize = &within_own_role<&ToolRequest::mutable_get_tasks>,
     .for_project = &own_tasks,
     .routes = {{.line = "GET tasks", .name = "listTasks",
       .summary = "Lists the tasks",
       .takes = "framework_id agent_id task_id states ended name with_info "
         "with_changed_secrets", .answer = of<session::TaskList>,
       .preset = R"({"limit":4294967295})",
       .page_keys = "task_id framework_id"}}},
    {.name = "query_history", .kind = kind::read,
     .needs = permission::view_cluster, .handler = &log_requests::read_history,
     .subject = &no_subject, .for_project = &filtered_for_project,
     .routes = {{"GET history", "queryHistory",
       "Lists what has happened, or sums the use", "*", of<history::Answer>,
       of<history::Query>}}},
    {.name = "get_frameworks", .kind = kind::read,
     .needs = permission::view_cluster, .handler = &list_frameworks,
     .authorize = &unpaged_for_tenant<&ToolRequest::mutable_get_frameworks>,
     .for_project = &unpaged_for_project<&ToolRequest::mutable_get_frameworks>,
     .routes = {{"GET frameworks", "listFrameworks", "Lists the frameworks",
       "ended without_usage with_metrics page.after page.limit",
       of<session::FrameworkList>}}},
    {.name = "kill_task", .kind = kind::change, .needs = permission::operate,
     .handler = &kill_for_operator, .subject = &killed_task,
     .for_project = &own_task,
     .routes = {{"DELETE frameworks/{framework_id}/tasks/{task_id}", "killTask",
       "Kills a task", "*"}}},
    {.name = "teardown_framework", .kind = kind::change,
     .needs = permission::operate, .handler = &by<&teardown_handler::tear_down>,
     .subject = &framework_in<&ToolRequest::teardown_framework>,
     .routes = {{"DELETE frameworks/{framework_id}", "tearDown",
       "Ends a framework and its tasks for good", "*"}}},
    {.name = "explain_framework", .kind = kind::read, .needs = permission::view,
     .handler = &query_allocator,
     .subject = &framework_in<&ToolRequest::explain_framework>,
     .for_project = &own_scheduler,
     .routes = {{"GET frameworks/{framework_id}/explanation",
       "explainFramework", "Says why a framework gets no offer", "*",
       of<session::FrameworkExplanation>}}},
    {.name = "get_framework_state", .kind = kind::read,
     .needs = permission::operate, .handler = &list_framework_state,
     .subject = &framework_in<&ToolRequest::get_framework_state>,
     .routes = {{"GET frameworks/{framework_id}/state", "listState",
       "Lists what a framework has stored",
       "framework_id list.prefix list.after list.limit list.with_values",
       of<session::StateList>}}},
    {.name = "get_offers", .kind = kind::read,
     .needs = permission::view_cluster,
     .handler = &by<&offer_desk::list_offers>,
     .routes = {{"GET offers", "listOffers", "Lists the open offers",
       "page.after page.limit", of<session::OfferList>}}},
    {.name = "get_demands", .kind = kind::read,
     .needs = permission::view_cluster, .handler = &get_demands,
     .authorize = &within_own_role<&ToolRequest::mutable_get_demands>,
     .for_project = &own_demands,
     .routes = {{.line = "GET demands", .name = "listDemands",
       .summary = "Lists what waits for room", .takes = "framework_id",
       .answer = of<session::DemandList>, .page_keys = "framework_id demand"}}},
    {.name = "preview_demand", .kind = kind::read, .needs = permission::view,
     .handler = &begin_preview, .subject = &previewed_demand,
     .authorize = &authorize_preview,
     .routes = {{"POST demands/previews", "previewDemand",
       "Says whether work would fit", "*", of<session::DemandPreview>}}},
    {.name = "get_roles", .kind = kind::read, .needs = permission::view_cluster,
     .handler = &list_roles,
     .authorize = &unpaged_for_tenant<&ToolRequest::mutable_get_roles>,
     .for_project = &unpaged_for_project<&ToolRequest::mutable_get_roles>,
     .routes = {{"GET roles", "listRoles", "Lists the roles",
       "page.after page.limit", of<session::RoleList>}}},
    {.name = "set_quota", .kind = kind::change, .needs = permission::operate,
     .handler = &by<&role_handler::set_quota>, .has_forecast = true,
     .subject = &quota_role, .authorize = &authorize_quota,
     .routes = {{"PUT roles/{role}/quota", "setQuota",
       "Sets a role's guarantees and limits", "*", of<session::Forecast>}}},
    {.name = "set_weight", .kind = kind::change, .needs = permission::operate,
     .handler = &by<&role_handler::set_weight>, .has_forecast = true,
     .subject = &weighted_role,
     .routes = {{"PUT roles/{role}/weight", "setWeight", "Sets a role's weight",
       "*", of<session::Forecast>}}},
    {.name = "get_reservations", .kind = kind::read,
     .needs = permission::view_cluster, .handler = &list_reservations,
     .for_project = &filtered_for_project,
     .routes = {{"GET reservations", "listReservations",
       "Lists the reservations", "agent_id page.after page.limit",
       of<session::ReservationList>}}},
  };
  // clang-format on
}

} // namespace agora::operator_rows
