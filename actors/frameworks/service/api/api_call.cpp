// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/api_call.hpp"

#include "actors/frameworks/definition/api/definition_api.hpp"
#include "actors/frameworks/service/api/change_checks.hpp"
#include "actors/frameworks/service/api/change_demands.hpp"
#include "actors/frameworks/service/api/failed_releases.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/api/site_codec.hpp"
#include "runtime/contract/codes.hpp"

#include <algorithm>
#include <charconv>

namespace agora::service {

namespace {

json_value dry_run_plan(const api_call& call, const change_outcome& outcome) {
  json_value plan = json_object{{"steps", write_steps(outcome.steps)}};
  if (call.embeds("agora"))
    plan.set("deletes", deletions_of(call.table(), outcome.steps))
      .set("lockedBy", to_json_array(outcome.locked_by));
  return plan;
}

} // namespace

bool api_call::embeds(std::string_view part) const {
  return std::ranges::any_of(query, [&](const auto& field) {
    return field.first == "embed"
           && ("." + field.second).ends_with("." + std::string{part});
  });
}

bool api_call::wants_text() const {
  auto accepted = field_value(request.headers, "Accept");
  return accepted.find("text/plain") < accepted.find("application/json");
}

http_response api_call::deploy(service_change change,
                               const acceptance& accepted) {
  if (auto refusal = refuse_project_change(*this, change, found.errors.empty()))
    return *refusal;
  if (auto refusal = read_options(change))
    return *refusal;
  if (found.errors.empty())
    warn_of_missing_services(change, table(), found);
  auto replaces
    = found.errors.empty() && !change.force && replaces_failed(*this, change);
  if (replaces) {
    change.force = true;
    take_over_cancelled(change, table());
  }
  if (!change.dry_run || !embeds("agora"))
    return respond(commands.deploy(std::move(change), found), accepted);
  auto outcome = commands.deploy(change, found);
  if (!found.errors.empty())
    return invalid();
  findings repeated;
  prepare_change(change, table(), outcome.version, repeated);
  warn_of_taken_domains(change, table(), found);
  auto plan = dry_run_plan(*this, outcome);
  json_array shortfalls;
  for (const auto& [key, text] : found.ignored)
    shortfalls.emplace_back(
      json_object{{"code", codes::ignored_key}, {"message", text}});
  for (const auto& [text, code] : found.warning_codes)
    if (code == codes::domain_taken)
      shortfalls.emplace_back(json_object{{"code", code}, {"message", text}});
  if (!shortfalls.empty())
    plan.set("shortfalls", std::move(shortfalls));
  if (replaces)
    plan.set("replacesFailed", true);
  return json_response(
    plan.set("changes", describe_change(change, table()))
      .set("frameworkId", view.context.framework_id)
      .set("samples", samples_of_change(change, view.context))
      .set("demands", demands_of_change(change, view.context)));
}

void api_call::read_flags(service_change& change) const {
  change.force = change.force || flag("force");
  change.pulls = flag("pull");
  change.is_strict = flag("strict");
  change.ignored.insert(found.ignored.begin(), found.ignored.end());
}

std::optional<http_response> api_call::read_options(service_change& change) {
  read_flags(change);
  change.dry_run = dry_run();
  if (auto text = parameter("rollbackAfter"); !text.empty()) {
    double seconds = 0;
    const auto* end = text.data() + text.size();
    if (std::from_chars(text.data(), end, seconds).ptr != end
        || !(seconds >= 0.001 && seconds <= 1e9))
      return message_response(
        400, "rollbackAfter must be from 0.001 to 1000000000 seconds");
    change.rollback_after = milliseconds_of(seconds);
  }
  return std::nullopt;
}

http_response api_call::respond(const change_outcome& outcome,
                                const acceptance& accepted) const {
  if (!found.errors.empty())
    return invalid();
  if (sending.is_dry_run)
    return json_response(dry_run_plan(*this, outcome));
  if (!outcome.locked_by.empty())
    return json_response(
      json_object{
        {"message", "App is locked by one or more deployments. Override "
                    "with the option '?force=true'. View details at "
                    "'/v2/deployments/<DEPLOYMENT_ID>'."},
        {"deployments", to_json_array(outcome.locked_by,
                                      [](const auto& id) {
                                        return json_object{{"id", id}};
                                      })}},
      409);
  auto response = accepted ? accepted(outcome) : deployment_response(outcome);
  response.headers.emplace_back("Marathon-Deployment-Id",
                                outcome.deployment_id);
  return response;
}

http_response api_call::invalid() const {
  return invalid_response(found);
}

http_response deployment_response(const change_outcome& outcome) {
  return json_response(json_object{{"version", format_time(outcome.version)},
                                   {"deploymentId", outcome.deployment_id}});
}

} // namespace agora::service
