// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/summaries.hpp"

#include "actors/web/api/cluster_api.hpp"
#include "actors/web/destinations.hpp"
#include "actors/web/master_routes.hpp"
#include "runtime/contract/guarded_changes.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "runtime/validation/policy_fields.hpp"

#include "agora/volume/external_requests.pb.h"

#include <map>

namespace agora::web {

namespace {

using session::ToolRequest;
using session::ToolResponse;

/// A page of agents holds up the master for a few milliseconds.
constexpr int64_t agents_page_limit = 1000;

void write_agent_row(json_stream& out, const session::AgentSummary& agent) {
  out.object().key("id").text(agent.info().id().value());
  out.key("hostname").text(agent.info().hostname());
  out.key("machine_name").text(agent.machine_name());
  out.key("state").text(agent.state()).key("tasks").integer(agent.tasks());
  out.key("since").number(to_seconds(agent.state_since_ns()));
  out.key("software").text(agent.software());
  out.key("maintenance").text(agent.maintenance());
  out.key("problem").text(agent.problem());
  const auto& support = agent.isolation();
  out.key("architecture").text(support.architecture());
  out.key("cgroups").text(support.cgroups());
  out.key("features").texts(support.features());
  out.key("missing").object();
  for (const auto& [feature, reason] : std::map<std::string, std::string>(
         support.missing().begin(), support.missing().end()))
    out.key(feature).text(reason);
  out.end();
  write_scalars(out, "total", agent.info().resources());
  write_scalars(out, "used", agent.used());
  if (const auto& report = agent.lending(); agent.has_lending()) {
    out.key("lending").object().key("cpus").number(report.cpus());
    out.key("mem").number(report.mem()).key("pause").text(report.pause()).end();
  }
  out.key("attributes").object();
  for (const auto& one : agent.info().attributes())
    if (one.has_text())
      out.key(one.name()).text(one.text().value());
    else if (one.has_scalar())
      out.key(one.name()).number(one.scalar().value());
  out.end().end();
}

void write_framework_row(json_stream& out,
                         const session::FrameworkSummary& one) {
  const auto& lineage = one.lineage();
  out.object().key("id").text(one.info().id().value());
  out.key("name").text(one.has_lineage() ? lineage.path() : one.info().name());
  out.key("parent_id").text(lineage.parent_id().value());
  out.key("role").text(role_of(one));
  out.key("is_tenant").boolean(lineage.declaration().has_tenancy());
  out.key("exemptions").texts(exemptions_of(one.policy()));
  out.key("serves_apps").boolean(serves_apps(one));
  out.key("state").text(one.state()).key("tasks").integer(one.tasks());
  out.key("since").number(to_seconds(one.state_since_ns()));
  out.key("restarts").integer(static_cast<int64_t>(one.restarts()));
  if (!one.used().empty())
    write_scalars(out, "used", one.used());
  out.end();
}

void write_external_volumes(master_reader& reader, const exchange& asked,
                            json_stream& out) {
  volume::ExternalVolumeList list;
  if (auto response = ask_twin(reader, asked, "listExternalVolumes"))
    list.ParseFromString(response->external_volumes());
  out.key("external").array();
  for (const auto& one : list.volumes()) {
    out.object().key("id").text(one.name().empty() ? one.id() : one.name());
    out.key("role").text(one.role());
    out.key("driver").text(one.driver());
    out.key("bytes").number(static_cast<double>(one.bytes()));
    out.key("hosts").texts(one.hostnames());
    out.key("users").texts(one.users());
    out.key("state").text(one.state());
    out.key("problem").text(one.problem());
    out.end();
  }
  out.end();
}

} // namespace

void write_scalars(json_stream& out, const char* key,
                   const wire_resources& list) {
  mesos::scalar_sums sums;
  sums.add(list);
  out.key(key).object();
  for (const auto& one : sums.to_wire())
    out.key(one.name()).number(one.scalar().value());
  out.end();
}

void write_security(json_stream& out, const session::SecurityStatus& security) {
  out.key("security").object().key("key_id").text(security.key_id());
  out.key("key_since").number(to_seconds(security.key_since_ns()));
  out.key("ca_expires").number(to_seconds(security.ca_expires_ns()));
  out.key("certificate_expires")
    .number(to_seconds(security.certificate_expires_ns()));
  out.key("rotation_step").text(security.rotation_step());
  out.key("waiting").integer(security.waiting());
  out.key("waiting_for").texts(security.waiting_for());
  out.end();
}

status summarize_status(master_reader& reader, const exchange& asked,
                        json_stream& out) {
  auto response = ask_twin(reader, asked, "getStatus");
  auto masters = response ? reader.masters() : response.error();
  if (!masters)
    return masters.error();
  const auto& cluster = response->status();
  out.key("software").text(cluster.software());
  out.key("leading_since").number(to_seconds(cluster.leading_since_ns()));
  out.key("agents_attached").integer(cluster.agents_attached());
  out.key("agents_detached").integer(cluster.agents_detached());
  out.key("agents_unreachable").integer(cluster.agents_unreachable());
  out.key("partition_suspected").boolean(cluster.has_partition_wait_ns());
  out.key("restore_unconfirmed").boolean(cluster.restore_unconfirmed());
  out.key("zookeeper_problem").text(cluster.zookeeper_problem());
  out.key("orphans").integer(cluster.orphans());
  out.key("tasks_active").integer(cluster.tasks_active());
  if (cluster.has_security())
    write_security(out, cluster.security());
  write_scalars(out, "total", cluster.total());
  write_scalars(out, "used", cluster.used());
  out.key("masters").array();
  for (const auto& one : masters->masters()) {
    out.object().key("number").integer(one.number());
    out.key("address").text(one.address());
    out.key("http_address").text(one.http_address());
    out.key("software").text(one.software());
    out.key("state").text(one.number() == masters->leader() ? "leader"
                          : one.has_divergence()            ? "diverged"
                          : !one.connected()                ? "disconnected"
                          : one.learner()                   ? "learner"
                                                            : "standby");
    out.end();
  }
  out.end();
  return {};
}

status summarize_agents(master_reader& reader, const exchange& asked,
                        json_stream& out) {
  auto limit = asked.number("limit", agents_page_limit, 1);
  if (!limit)
    return limit.error();
  auto page = ask_twin(
    reader, asked, "listAgents",
    {{"only", asked.query("agent_id")},
     {"after", asked.query("after")},
     {"limit", std::to_string(std::min(*limit, agents_page_limit))}});
  if (!page)
    return page.error();
  out.key("agents").array();
  for (const auto& agent : page->agents().agents())
    write_agent_row(out, agent);
  out.end().key("next").text(page->agents().next());
  return {};
}

status summarize_frameworks(master_reader& reader, const exchange& asked,
                            json_stream& out) {
  session::GetFrameworks query;
  query.set_without_usage(asked.query("usage") != "true");
  auto all = reader.list(&ToolRequest::mutable_get_frameworks, query,
                         &ToolResponse::mutable_frameworks);
  if (!all)
    return all.error();
  out.key("frameworks").array();
  for (auto& one : *all->mutable_frameworks()) {
    // It has the executors' part even so.
    if (query.without_usage())
      one.clear_used();
    write_framework_row(out, one);
  }
  out.end();
  return {};
}

status summarize_roles(master_reader& reader, const exchange& /*asked*/,
                       json_stream& out) {
  auto all = reader.roles();
  if (!all)
    return all.error();
  out.key("roles").array();
  for (const auto& role : all->roles()) {
    out.object().key("name").text(role.name());
    out.key("weight").number(role.weight());
    out.key("guarantees").numbers(role.guarantees());
    out.key("limits").numbers(role.limits());
    out.key("consumed").numbers(role.consumed());
    out.end();
  }
  out.end();
  return {};
}

status summarize_reservations(master_reader& reader, const exchange& asked,
                              json_stream& out) {
  auto reserved = reader.list(&ToolRequest::mutable_get_reservations, {},
                              &ToolResponse::mutable_reservations);
  auto volumes = reserved ? reader.list(&ToolRequest::mutable_get_volumes, {},
                                        &ToolResponse::mutable_volumes)
                          : reserved.error();
  if (!volumes)
    return volumes.error();
  auto begin_row = [&](const auto& one, const auto& stack) {
    out.object().key("agent_id").text(one.agent_id().value());
    out.key("hostname").text(one.hostname());
    out.key("role").text(stack.empty() ? "*" : stack.rbegin()->role());
  };
  out.key("reservations").array();
  for (const auto& one : reserved->reservations()) {
    begin_row(one, one.stack());
    out.key("labels").object();
    if (!one.stack().empty())
      for (const auto& label : one.stack().rbegin()->labels().labels())
        out.key(label.key()).text(label.value());
    out.end();
    write_scalars(out, "total", one.resources());
    write_scalars(out, "used", one.used());
    out.end();
  }
  out.end().key("volumes").array();
  for (const auto& one : volumes->volumes()) {
    begin_row(one, one.resource().reservations());
    out.key("id").text(one.resource().disk().persistence().id());
    out.key("size").number(one.resource().scalar().value());
    out.key("disk").text(disk_name_of(one.resource()));
    out.key("problem").text(one.problem());
    out.key("users").texts(one.users());
    out.key("state").text(one.state());
    if (one.has_used_bytes())
      out.key("used_bytes").number(static_cast<double>(one.used_bytes()));
    if (one.has_backed_up_ns())
      out.key("backed_up")
        .number(static_cast<double>(one.backed_up_ns()) / 1e9);
    if (one.is_backup_unknown())
      out.key("backup_unknown").boolean(true);
    out.end();
  }
  out.end();
  write_external_volumes(reader, asked, out);
  return {};
}

status summarize_credentials(master_reader& reader, const exchange& asked,
                             json_stream& out) {
  auto got
    = ask_twin(reader, asked,
               asked.query("all") == "true" ? "listCredentials" : "listTokens",
               {{"after", asked.query("after")}});
  if (!got)
    return got.error();
  out.key("next").text(got->access().next()).key("credentials").array();
  for (const auto& record : got->access().records()) {
    const auto& holder = record.token().principal();
    out.object().key("id").text(holder.id()).key("name").text(holder.name());
    out.key("level").text(name_of(holder.level()));
    if (holder.has_project())
      out.key("project").text(holder.project());
    if (auto node = node_of_token(holder); !node.empty())
      out.key("node").text(node);
    out.key("role").text(holder.role()).key("host").text(holder.address());
    out.key("expires").number(static_cast<double>(holder.expires_ns()) / 1e9);
    out.end();
  }
  out.end();
  return {};
}

status summarize_explanation(master_reader& reader, const exchange& asked,
                             json_stream& out) {
  auto response = ask_twin(reader, asked, "explainFramework",
                           {{"framework_id", asked.query("framework_id")}});
  if (!response)
    return response.error();
  out.key("summary").text(response->explanation().summary());
  out.key("reasons").texts(response->explanation().general());
  out.key("caps").texts(response->explanation().caps());
  return {};
}

status change_maintenance(master_reader& reader, const exchange& asked,
                          json_stream& out) {
  const std::map<std::string, std::string> modes{{"active", "ACTIVE"},
                                                 {"deactivated", "DEACTIVATED"},
                                                 {"draining", "DRAINING"}};
  auto mode = modes.find(asked.query("mode"));
  auto is_dry_run = asked.query("dry_run") == "true";
  if (mode == modes.end()
      || asked.target.query.size() != (is_dry_run ? 3U : 2U))
    return fail(errc::invalid_argument,
                "the query must have agent_id, mode (active, deactivated or "
                "draining), and at most dry_run=true");
  auto response = ask_twin(reader, asked, "setMaintenance",
                           {{"agent_id", asked.query("agent_id")},
                            {"dry_run", is_dry_run ? "true" : ""}},
                           R"({"mode":")" + mode->second + R"("})");
  if (!response)
    return response.error();
  out.key("frameworks").array();
  for (const auto& one : response->forecast().tasks()) {
    out.object().key("name").text(one.framework_name());
    out.key("moves_tasks").boolean(one.moved_by_framework());
    out.key("tasks").texts(one.tasks(), &v1::TaskID::value);
    out.end();
  }
  out.end().key("warnings").texts(response->forecast().warnings());
  return {};
}

} // namespace agora::web
