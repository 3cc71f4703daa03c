// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/operator/operator_table.hpp"

#include "actors/master/access/certificate_rules.hpp"
#include "actors/master/demands/demand_listings.hpp"
#include "actors/master/external/external_handler.hpp"
#include "actors/master/network/network_handler.hpp"
#include "actors/master/notify/channel_requests.hpp"
#include "actors/master/operator/cluster_changes.hpp"
#include "actors/master/operator/tool_desk.hpp"
#include "actors/master/operator/tool_listings.hpp"
#include "actors/master/orphans/orphan_handler.hpp"
#include "actors/master/security/backup_target.hpp"
#include "actors/master/security/security_requests.hpp"
#include "actors/master/tasks/task_kills.hpp"
#include "actors/master/transfers/transfer_handler.hpp"

#include <algorithm>
#include <array>

namespace agora {

namespace {

using session::ToolRequest;
using session::ToolResponse;

template <auto Method>
status by(tool_desk& desk, const operator_call& call) {
  return desk.pass(Method, call);
}

template <auto Method>
status by_network(const operator_call& call) {
  return (*call.context.network.*Method)(call);
}

template <auto Method>
status by_transfers(const operator_call& call) {
  return (*call.context.transfers.*Method)(call);
}

status list_status(const tool_listings& lists, const ToolRequest&,
                   ToolResponse& out) {
  lists.status(*out.mutable_status());
  return {};
}

status list_agents(const tool_listings& lists, const ToolRequest& request,
                   ToolResponse& out) {
  lists.agents(request.get_agents(), *out.mutable_agents());
  return {};
}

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

status list_volumes(const tool_listings& lists, const ToolRequest& request,
                    ToolResponse& out) {
  lists.volumes(request.get_volumes(), *out.mutable_volumes());
  return {};
}

status list_machines(const tool_listings& lists, const ToolRequest&,
                     ToolResponse& out) {
  lists.machines(*out.mutable_machines());
  return {};
}

status list_metrics(const tool_listings& lists, const ToolRequest&,
                    ToolResponse& out) {
  lists.metrics(*out.mutable_metrics());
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

} // namespace

std::span<const operator_row> operator_table() {
  using kind = tool_request_class;
  using action = permission;
  static const auto rows = std::to_array<operator_row>({
    {"get_status", kind::read, action::view_cluster, &list_status},
    {"get_agents", kind::read, action::view_cluster, &list_agents},
    {"get_frameworks", kind::read, action::view_cluster, &list_frameworks},
    {"get_roles", kind::read, action::view_cluster, &list_roles},
    {"get_tasks", kind::read, action::view_cluster, &list_tasks},
    {"get_reservations", kind::read, action::view_cluster, &list_reservations},
    {"get_volumes", kind::read, action::view_cluster, &list_volumes},
    {"get_machines", kind::read, action::view_cluster, &list_machines},
    {"get_metrics", kind::read, action::view_metrics, &list_metrics},
    {"watch_cluster", kind::order, action::view, &watch_cluster},
    {"get_framework_state", kind::read, action::operate, &list_framework_state},
    {"get_offers", kind::read, action::view_cluster,
     &by<&offer_desk::list_offers>},
    {"get_node_reports", kind::read, action::view,
     &by<&tool_desk::get_node_reports>},
    // https::check_access has the permissions of its parts.
    {"https", kind::read, action::administer, &by<&tool_desk::answer_https>},
    {"set_network", kind::change, action::administer,
     &by_network<&network::network_handler::set_network>},
    // These two check the caller's permissions for each tenant.
    {"get_network", kind::read, action::view_cluster,
     &by_network<&network::network_handler::get_network>},
    {"explain_connection", kind::read, action::view_cluster,
     &by_network<&network::network_handler::explain_connection>},
    {"get_notifications", kind::read, action::view, &notify::get_channels},
    {"set_notifications", kind::change, action::operate, &notify::set_channel},
    // It lists only the volumes that the caller may see.
    {"get_external_volumes", kind::read, action::view_cluster,
     &external::external_handler::get_volumes},
    {"set_external_volume", kind::change, action::operate,
     &external::external_handler::set_volume},
    {"get_orphans", kind::read, action::view, &get_orphans},
    {"explain_framework", kind::read, action::view, &query_allocator},
    {"get_demands", kind::read, action::view_cluster, &get_demands},
    {"preview_demand", kind::read, action::view, &begin_preview},
    {"kill_task", kind::change, action::operate, &kill_for_operator},
    {"teardown_framework", kind::change, action::operate,
     &by<&teardown_handler::tear_down>},
    {"resolve_orphan", kind::change, action::administer, &resolve_orphan},
    {"confirm_restore", kind::change, action::administer, &confirm_restore},
    {"mark_agent_gone", kind::change, action::administer,
     &by<&maintenance_handler::mark_gone>},
    {"set_maintenance", kind::change, action::administer,
     &by<&maintenance_handler::set_maintenance>, true},
    {"leave_cluster", kind::change, action::attach_agent,
     &by<&maintenance_handler::leave_cluster>, true},
    {"dial_back", kind::read, action::attach_agent, &log_requests::dial_back},
    {"change_machines", kind::change, action::administer,
     &by<&maintenance_handler::change_machines>},
    {"set_weight", kind::change, action::operate,
     &by<&role_handler::set_weight>, true},
    {"set_quota", kind::change, action::operate, &by<&role_handler::set_quota>,
     true},
    {"change_resources", kind::change, action::operate,
     &by<&maintenance_handler::change_resources>},
    // These two also check the caller's permissions for each transfer.
    {"set_transfer", kind::change, action::operate,
     &by_transfers<&transfer_handler::set_transfer>, true},
    {"get_transfers", kind::read, action::view_cluster,
     &by_transfers<&transfer_handler::get_transfers>},
    {"get_retained", kind::read, action::view,
     &by<&role_handler::get_retained>},
    {"purge_retained", kind::order, action::operate,
     &by<&role_handler::purge_retained>},
    {"get_masters", kind::members, action::view_cluster,
     &log_requests::list_masters},
    {"change_masters", kind::change_members, action::administer,
     &log_requests::change_masters},
    {"get_log_status", kind::members, action::view, &log_requests::log_status},
    {"get_log_entries", kind::members, action::administer,
     &log_requests::log_entries},
    {"compact_log", kind::members, action::administer,
     &log_requests::compact_log},
    {"read_backup", kind::members, action::administer,
     &log_requests::read_backup},
    {"set_backup_target", kind::change, action::administer, &set_backup_target},
    {"query_history", kind::read, action::view_cluster,
     &log_requests::read_history},
    {"copy_history", kind::members, action::replicate,
     &log_requests::read_history},
    {"issue_certificate", kind::members, action::get_certificate,
     &log_requests::issue_certificate},
    {"create_token", kind::change, action::administer, &create_token},
    {"create_invitation", kind::change, action::administer, &create_invitation},
    {"accept_invitation", kind::change, action::identify, &accept_invitation},
    {"revoke", kind::change, action::administer, &revoke_credential},
    {"rotate_keys", kind::change, action::administer,
     &by<&rotation_handler::rotate>},
    {"check_token", kind::read, action::identify, &check_token},
    {"set_secret", kind::change, action::operate, &set_secret},
    {"set_policy", kind::change, action::administer, &set_policy},
    {"change_policy", kind::change, action::administer, &set_policy},
    {"append_audit", kind::change, action::serve, &append_audit},
    {"set_sso_provider", kind::change, action::administer, &set_sso_provider},
    {"set_sso_grant", kind::change, action::administer, &set_sso_grant},
    {"get_sso", kind::read, action::administer, &list_access},
    {"get_sso_client", kind::read, action::replicate, &get_sso_client},
    {"create_login", kind::change, action::replicate, &create_login},
    {"end_login", kind::change, action::view_cluster, &end_login},
    {"get_tokens", kind::read, action::administer, &list_access},
    {"get_credentials", kind::read, action::administer, &get_credentials},
    {"record_credential", kind::change, action::replicate, &record_credential},
    {"get_secrets", kind::read, action::view, &list_access},
    {"get_policies", kind::read, action::view, &list_access},
    {"get_audit", kind::read, action::operate, &list_access},
  });
  return rows;
}

const operator_row* row_of(const ToolRequest& request) {
  const auto* field
    = ToolRequest::descriptor()->FindFieldByNumber(request.request_case());
  auto rows = operator_table();
  auto found = field != nullptr
                 ? std::ranges::find(rows, field->name(), &operator_row::name)
                 : rows.end();
  return found != rows.end() ? &*found : nullptr;
}

tool_request_class class_of(const ToolRequest& request) {
  const auto* row = row_of(request);
  if (row == nullptr || https::is_configuration(request.https()))
    return tool_request_class::change;
  if (row->has_forecast && request.dry_run())
    return tool_request_class::read;
  if (request.resolve_orphan().decision() == session::ResolveOrphan::KILL)
    return tool_request_class::order;
  return row->kind;
}

} // namespace agora
