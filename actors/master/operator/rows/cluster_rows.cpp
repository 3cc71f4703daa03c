// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/certificate_rules.hpp"
#include "actors/master/network/network_handler.hpp"
#include "actors/master/notify/channel_requests.hpp"
#include "actors/master/operator/cluster_changes.hpp"
#include "actors/master/operator/node_report_table.hpp"
#include "actors/master/operator/rows/row_parts.hpp"
#include "actors/master/operator/tool_listings.hpp"
#include "actors/master/orphans/orphan_handler.hpp"
#include "actors/master/security/backup_target.hpp"
#include "runtime/base/text_file.hpp"

#include "agora/doctor/reports.pb.h"
#include "agora/https/certificates.pb.h"
#include "agora/network/requests.pb.h"

namespace agora::operator_rows {

namespace {

template <auto Method>
status by_network(const operator_call& call) {
  return (*call.context.network.*Method)(call);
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

request_target https_change(const ToolRequest& request, const cluster_state&) {
  return {"", https::audit_text(request.https())};
}

request_target network_change(const ToolRequest& request,
                              const cluster_state&) {
  return {"",
          parsed<network::Configure>(request.set_network()).ShortDebugString()};
}

request_target channel_subject(const ToolRequest& request,
                               const cluster_state&) {
  auto asked = notify::request_in(request);
  return {asked.channel().tenant(),
          ascii_lower(notify::Request::Action_Name(asked.action())) + " "
            + asked.channel().name()};
}

/// Each of its parts has a permission of its own.
status authorize_https(const access_check& check) {
  return https::check_access(check.who, check.request.https());
}

status authorize_channel(const access_check& check) {
  auto& request = check.request;
  if (notify::is_for_notifier(request))
    return fail(errc::permission_denied, "only the leader itself asks this");
  auto asked = notify::request_in(request);
  if (asked.channel().tenant().empty())
    asked.mutable_channel()->set_tenant(check.who->role());
  asked.SerializeToString(request.has_get_notifications()
                            ? request.mutable_get_notifications()
                            : request.mutable_set_notifications());
  return check.for_subject();
}

status authorize_reports(const access_check& check) {
  return doctor::asks_for_logs(check.request.get_node_reports())
           ? authorize(check.who, permission::administer)
           : check.for_subject();
}

} // namespace

std::vector<operator_row> cluster_rows() {
  // clang-format off
  return {
    {.name = "https", .kind = kind::read, .needs = permission::administer,
     .handler = &by<&tool_desk::answer_https>, .subject = &https_change,
     .authorize = &authorize_https,
     .routes = {
       {.line = "GET certificates", .name = "listCertificates",
        .summary = "Lists the certificates of apps' domains",
        .answer = of<https::Response>, .request = of<https::Request>,
        .preset = R"({"list":true})", .page_keys = "host",
        .needs = permission::view_cluster},
       {.line = "PUT certificates/settings", .name = "configureCertificates",
        .summary = "Replaces the settings of automatic HTTPS",
        .takes = "configure.settings configure.new_account",
        .request = of<https::Request>, .preset = R"({"configure":{}})"},
       {.line = "POST certificates/retry", .name = "retryCertificates",
        .summary = "Repeats failed orders now", .request = of<https::Request>,
        .preset = R"({"configure":{}})"},
       {"PUT name/{host}", "setName",
        "Gives the cluster a name, which balancers serve on port 443",
        "set_name.host", {}, of<https::Request>},
       {.line = "DELETE name", .name = "clearName",
        .summary = "Removes that name", .request = of<https::Request>,
        .preset = R"({"set_name":{}})"}}},
    {.name = "get_notifications", .kind = kind::read, .needs = permission::view,
     .handler = &notify::get_channels, .subject = &channel_subject,
     .authorize = &authorize_channel,
     .routes = {{.line = "GET notifications", .name = "listChannels",
       .summary = "Lists the channels of notifications",
       .takes = "channel.tenant", .answer = of<notify::Channels>,
       .request = of<notify::Request>, .page_keys = "tenant name"}}},
    {.name = "set_notifications", .kind = kind::change,
     .needs = permission::operate, .handler = &notify::set_channel,
     .subject = &channel_subject, .authorize = &authorize_channel,
     .routes = {
       {.line = "PUT notifications/{name}", .name = "addChannel",
        .summary = "Adds a channel",
        .takes = "channel.name channel.tenant channel.format channel.url "
          "channel.to channel.from channel.user channel.password channel.on "
          "channel.app", .request = of<notify::Request>,
        .preset = R"({"action":"ADD"})"},
       {.line = "DELETE notifications/{name}", .name = "removeChannel",
        .summary = "Removes a channel", .takes = "channel.name channel.tenant",
        .request = of<notify::Request>, .preset = R"({"action":"REMOVE"})"},
       {.line = "POST notifications/{name}/test", .name = "testChannel",
        .summary = "Sends a test message",
        .takes = "channel.name channel.tenant", .request = of<notify::Request>,
        .preset = R"({"action":"TEST"})"}}},
    {.name = "get_status", .kind = kind::read,
     .needs = permission::view_cluster, .handler = &list_status,
     .for_project = &filtered_for_project,
     .routes = {{"GET status", "getStatus", "Shows the cluster as a whole", {},
       of<session::ClusterStatus>}}},
    {.name = "get_metrics", .kind = kind::read,
     .needs = permission::view_metrics, .handler = &list_metrics,
     .routes = {{"GET metrics", "getMetrics", "Shows the leader's metrics", {},
       of<session::MetricList>}}},
    {.name = "get_agents", .kind = kind::read,
     .needs = permission::view_cluster, .handler = &list_agents,
     .for_project = &filtered_for_project,
     .routes = {{"GET agents", "listAgents", "Lists the agents",
       "gone only detailed with_tickets with_holdings page.after page.limit",
       of<session::AgentList>}}},
    {.name = "set_maintenance", .kind = kind::change,
     .needs = permission::administer,
     .handler = &by<&maintenance_handler::set_maintenance>,
     .has_forecast = true,
     .routes = {{"PUT agents/{agent_id}/maintenance", "setMaintenance",
       "Drains, deactivates or reactivates an agent", "*",
       of<session::Forecast>}}},
    {.name = "mark_agent_gone", .kind = kind::change,
     .needs = permission::administer,
     .handler = &by<&maintenance_handler::mark_gone>,
     .routes = {{"POST agents/{agent_id}/gone", "markAgentGone",
       "Writes an agent off for good", "*"}}},
    {.name = "get_machines", .kind = kind::read,
     .needs = permission::view_cluster, .handler = &list_machines,
     .routes = {{.line = "GET maintenance", .name = "getSchedule",
       .summary = "Shows the schedule of maintenance",
       .answer = of<session::MachineList>, .page_keys = "id"}}},
    {.name = "change_machines", .kind = kind::change,
     .needs = permission::administer,
     .handler = &by<&maintenance_handler::change_machines>,
     .routes = {{.line = "POST maintenance", .name = "changeSchedule",
       .summary = "Replaces that schedule, or starts or stops a window",
       .takes = "*", .required = "step"}}},
    {.name = "get_node_reports", .kind = kind::read, .needs = permission::view,
     .handler = &by<&tool_desk::get_node_reports>,
     .authorize = &authorize_reports,
     .routes = {{"GET node-reports", "listNodeReports",
       "Lists what the nodes report to the doctor", "*", of<doctor::Reports>,
       of<doctor::Query>}}},
    // Its handler checks the caller's permissions for each tenant.
    {.name = "get_network", .kind = kind::read,
     .needs = permission::view_cluster,
     .handler = &by_network<&network::network_handler::get_network>,
     .for_project = &filtered_for_project,
     .routes = {{"GET network", "getNetwork", "Shows the cluster network", "*",
       of<network::Overview>, of<network::Query>}}},
    {.name = "set_network", .kind = kind::change,
     .needs = permission::administer,
     .handler = &by_network<&network::network_handler::set_network>,
     .subject = &network_change,
     .routes = {{"PATCH network", "setNetwork",
       "Enables, changes or disables the cluster network", "*", {},
       of<network::Configure>}}},
    // So does this one.
    {.name = "explain_connection", .kind = kind::read,
     .needs = permission::view_cluster,
     .handler = &by_network<&network::network_handler::explain_connection>,
     .routes = {{"POST network/explanations", "explainConnection",
       "Says whether an app can connect to a name", "from host port",
       of<network::Connection>, of<network::Probe>}}},
    {.name = "get_masters", .kind = kind::members,
     .needs = permission::view_cluster, .handler = &log_requests::list_masters,
     .for_project = &filtered_for_project,
     .routes = {{"GET masters", "listMasters",
       "Lists the masters, as this one knows them", {},
       of<session::MasterList>}}},
    {.name = "change_masters", .kind = kind::change_members,
     .needs = permission::administer, .handler = &log_requests::change_masters,
     .routes = {
       {.line = "POST masters", .name = "addMaster", .summary = "Adds a master",
        .takes = "add.number add.address", .preset = R"({"add":{}})"},
       {"DELETE masters/{number}", "removeMaster", "Removes a master",
        "remove.number"},
       {.line = "PUT leader", .name = "transferLeadership",
        .summary = "Lets another master lead", .takes = "transfer.to",
        .preset = R"({"transfer":{}})"}}},
    {.name = "get_log_status", .kind = kind::members, .needs = permission::view,
     .handler = &log_requests::log_status,
     .routes = {{"GET log", "getLogStatus",
       "Shows this master's copy of the log", {}, of<session::LogStatus>}}},
    {.name = "get_log_entries", .kind = kind::members,
     .needs = permission::administer, .handler = &log_requests::log_entries,
     .routes = {{"GET log/entries", "listLogEntries",
       "Lists entries of that copy", "*", of<session::LogEntryList>}}},
    {.name = "compact_log", .kind = kind::members,
     .needs = permission::administer, .handler = &log_requests::compact_log,
     .routes = {{"POST log/snapshots", "compactLog",
       "Drops all but the last entries of that copy", "*"}}},
    {.name = "read_backup", .kind = kind::members,
     .needs = permission::administer, .handler = &log_requests::read_backup,
     .routes = {{"GET backup", "getBackup",
       "Downloads the cluster's state, as `agora backup` writes it"}}},
    {.name = "set_backup_target", .kind = kind::change,
     .needs = permission::administer, .handler = &set_backup_target,
     .routes = {
       {.line = "PUT backup/target", .name = "setBackupTarget",
        .summary = "Sends the cluster's backups to a repository, beginning now",
        .takes = "role name", .required = "name"},
       {"DELETE backup/target", "removeBackupTarget", "Sends them to none"}}},
    {.name = "get_orphans", .kind = kind::read, .needs = permission::view,
     .handler = &get_orphans,
     .routes = {{"GET orphans", "listOrphans",
       "Lists tasks that are newer than a restored backup",
       "page.after page.limit", of<session::OrphanList>}}},
    {.name = "resolve_orphan", .kind = kind::change,
     .needs = permission::administer, .handler = &resolve_orphan,
     .routes = {{"POST orphans/decisions", "resolveOrphan",
       "Adopts or kills one", "*"}}},
    {.name = "confirm_restore", .kind = kind::change,
     .needs = permission::administer, .handler = &confirm_restore,
     .routes = {{"POST orphans/confirmation", "confirmRestore",
       "Says that no missing machine runs any"}}},
    {.name = "watch_cluster", .kind = kind::order, .needs = permission::view,
     .handler = &watch_cluster, .is_internal = true},
    {.name = "leave_cluster", .kind = kind::change,
     .needs = permission::attach_agent,
     .handler = &by<&maintenance_handler::leave_cluster>, .has_forecast = true,
     .is_internal = true},
    {.name = "dial_back", .kind = kind::read, .needs = permission::attach_agent,
     .handler = &log_requests::dial_back, .is_internal = true},
    {.name = "copy_history", .kind = kind::members,
     .needs = permission::replicate, .handler = &log_requests::read_history,
     .subject = &no_subject, .is_internal = true},
  };
  // clang-format on
}

} // namespace agora::operator_rows
