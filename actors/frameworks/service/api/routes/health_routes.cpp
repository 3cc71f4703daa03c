// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/api/verdict_judge.hpp"
#include "actors/frameworks/service/deployment/image_pins.hpp"
#include "runtime/contract/codes.hpp"

namespace agora::service {

void add_release_keys(const api_call& call, const service_entry& service,
                      json_value& view) {
  const verdict_judge judge{call.view, call.epoch};
  if (auto urls = judge.routes().urls_of(service); !urls.empty())
    view.set("urls", to_json_array(urls));
  add_image_digests(service, service.record.target(), view);
}

void add_image_digests(const service_entry& service, const Spec& version,
                       json_value& view) {
  if (version.pinned_images().empty())
    return;
  auto pinned = version;
  inherit_pins(pinned, &service, 0);
  json_object digests;
  for (const auto& entry : pinned.pinned_images())
    if (entry.second.has_digest())
      digests.emplace_back(entry.first, entry.second.digest());
  if (!digests.empty())
    view.set("imageDigests", std::move(digests));
}

result<timestamp> start_of_wait(const api_call& call, timestamp otherwise) {
  auto since = call.parameter("since");
  if (auto began = since.empty() ? otherwise : parse_time(since))
    return *began;
  return fail(errc::invalid_argument,
              "since must be the `at` of an earlier answer");
}

http_response list_health(api_call& call) {
  const auto& table = call.table();
  auto id = call.id();
  auto began = start_of_wait(call, call.now() + 1);
  if (!began)
    return message_response(400, text_of(began.error()));
  health_judge judge{call.view};
  verdict_judge verdicts{call.view, call.epoch};
  list_response list{"services"};
  json_array pending;
  auto add = [&](const service_entry& service) {
    if (service.target() == nullptr
        || (call.flag("unhealthy")
            && judge.health_of(service).is == kit::health::state::fine))
      return;
    auto counts = judge.counts_of(service);
    const auto& unkept = call.view.unkept.readings();
    auto warnings = balancer_findings(table, service.id);
    if (auto problem = unkept.problem_of(service); !problem.empty())
      warnings.emplace_back(problem + ". " + unkept_table::remedy);
    else if (unkept.is_pending(service, call.now()))
      pending.emplace_back(service.id);
    auto health = judge.health_of(service);
    if (health.code == codes::uses_copies)
      warnings.emplace_back(health.reason);
    if (verdicts.routes().lacks_balancer(service))
      warnings.emplace_back("No balancer serves its domains; use `agorad local "
                            "--balancer` or `agorad discovery --haproxy`.");
    list.add(json_object{
      {"id", service.id},
      {"health", health.as_json()},
      {"wanted", counts.wanted},
      {"available", counts.available},
      {"needsChange", judge.needs_change(service)},
      {"verdict", verdicts.of_service(service, *began).as_json()},
      {"urls", to_json_array(verdicts.routes().urls_of(service))},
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
  auto project = project_of(call);
  for (const auto& entry : entries_below(table.services, id))
    if (project.contains(entry.first))
      add(entry.second);
  for (const auto& entry : entries_below(table.groups, id))
    if (project.contains_group(entry.first))
      groups.emplace_back(entry.first);
  return list.finish({{"groups", std::move(groups)},
                      {"warningsPending", std::move(pending)},
                      {"at", format_time(call.now() + 1)}});
}

} // namespace agora::service
