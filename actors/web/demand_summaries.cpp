// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/api/cluster_api.hpp"
#include "actors/web/master_routes.hpp"
#include "actors/web/summaries.hpp"
#include "runtime/base/text_file.hpp"

namespace agora::web {

namespace {

void write_demand_row(json_stream& out, const session::DemandSummary& one) {
  const auto& demand = one.demand();
  out.object()
    .key("label")
    .text(demand.label())
    .key("role")
    .text(demand.role());
  out.key("framework_id").text(one.framework_id().value());
  out.key("framework_name").text(one.framework_name());
  out.key("count").integer(demand.count());
  write_scalars(out, "resources", demand.resources());
  out.key("priority").integer(demand.priority());
  out.key("preemptible").boolean(demand.preemptible());
  out.key("all_or_none").boolean(demand.all_or_none());
  out.key("state").text(
    ascii_lower(v1::DemandStatus::State_Name(one.status().state())));
  out.key("held").integer(one.status().held());
  out.key("message").text(one.status().message());
  out.key("since").number(to_seconds(one.since_ns())).end();
}

void write_preemption_row(json_stream& out,
                          const session::PreemptionSummary& one) {
  out.object().key("task_id").text(one.task_id().value());
  out.key("framework_id").text(one.framework_id().value());
  out.key("agent_id").text(one.agent_id().value());
  out.key("hostname").text(one.hostname());
  write_scalars(out, "resources", one.resources());
  out.key("message").text(one.message());
  out.key("time").number(to_seconds(one.preempted_ns())).end();
}

} // namespace

status summarize_demands(master_reader& reader, const exchange& asked,
                         json_stream& out) {
  auto response = ask_twin(reader, asked, "listDemands",
                           {{"framework_id", asked.query("framework_id")}});
  if (!response)
    return response.error();
  const auto& list = response->demands();
  out.key("truncated").boolean(list.truncated()).key("demands").array();
  for (const auto& one : list.demands())
    write_demand_row(out, one);
  out.end().key("preemptions").array();
  for (const auto& one : list.preemptions())
    write_preemption_row(out, one);
  out.end();
  return {};
}

} // namespace agora::web
