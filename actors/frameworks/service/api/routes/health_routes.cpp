// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/health_judge.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"

namespace agora::service {

http_response list_health(api_call& call) {
  const auto& table = call.table();
  auto id = call.id();
  health_judge judge{call.view};
  list_response list{"services"};
  json_array pending;
  auto add = [&](const service_entry& service) {
    if (service.target() == nullptr
        || (call.flag("unhealthy")
            && judge.health_of(service).is == kit::health::state::fine))
      return;
    auto counts = judge.counts_of(service);
    const auto& unkept = call.view.scaler.unkept();
    auto warnings = balancer_findings(table, service.id);
    if (auto problem = unkept.problem_of(service); !problem.empty())
      warnings.emplace_back(problem + ". " + unkept_table::remedy);
    else if (unkept.is_pending(service, call.now()))
      pending.emplace_back(service.id);
    list.add(json_object{
      {"id", service.id},
      {"health", judge.health_of(service).as_json()},
      {"wanted", counts.wanted},
      {"available", counts.available},
      {"needsChange", judge.needs_change(service)},
      {"configuredAt", format_time(service.target()->configured_at())},
      {"warnings", std::move(warnings)}});
  };
  json_array groups;
  if (table.target_of(id) != nullptr)
    add(*table.find(id));
  else if (id == "/" || table.groups.contains(id))
    groups.emplace_back(id);
  else
    return explain_missing(call);
  for (const auto& entry : entries_below(table.services, id))
    add(entry.second);
  for (const auto& entry : entries_below(table.groups, id))
    groups.emplace_back(entry.first);
  return list.finish(
    {{"groups", std::move(groups)}, {"warningsPending", std::move(pending)}});
}

} // namespace agora::service
