// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/site_change.hpp"

#include "actors/frameworks/definition/api/definition_api.hpp"
#include "actors/frameworks/definition/api/object_change.hpp"
#include "actors/frameworks/definition/definition_keys.hpp"
#include "actors/frameworks/service/api/change_checks.hpp"
#include "actors/frameworks/service/api/change_demands.hpp"
#include "actors/frameworks/service/api/group_reader.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/api/site_codec.hpp"
#include "actors/frameworks/service/api/site_totals.hpp"
#include "actors/frameworks/service/codec/pod_codec.hpp"
#include "actors/frameworks/service/projects/release_planner.hpp"

#include <utility>

namespace agora::service {

namespace {

void read_site_deletion(const std::string& kind, const std::string& id,
                        const service_table& table, site_change& change) {
  const auto* before = table.target_of(id);
  if (kind == "rule")
    change.rules.try_emplace(id);
  else if (kind == "group" && id != "/")
    change.definitions.groups.try_emplace(id);
  else if (before != nullptr && site_kind_of(*before) == kind)
    change.definitions.services.try_emplace(id);
}

void read_site_group(json_value fields, const std::string& id,
                     const service_table& table, service_change& change,
                     findings& found) {
  for (const std::string key : {"apps", "pods", "groups", "scaleBy"})
    found.require(fields.take(key).is_null(), "/" + key,
                  "is no part of a group's own definition");
  // It would return the group to that version.
  fields.take("version");
  if (fields["dependencies"].is_null())
    fields.set("dependencies", json_array{});
  read_group(fields.set("id", id), "/", table, change, found);
}

/// For an app with `keep`, which comes from a project's files.
Spec read_released_app(json_value object, const service_table& table,
                       findings& found) {
  auto fields = object.take("fields");
  auto names_count = !fields["instances"].is_null();
  if (const auto* present = table.target_of(object["id"].text()))
    keep_unnamed_keys(fields, *present, found);
  auto spec = read_site_service(object.set("fields", fields), table, found);
  spec.set_scaled_by_hand(!names_count && !fields["instances"].is_null());
  if (names_count)
    spec.set_released_instances(spec.app().instances());
  return spec;
}

void read_site_object(const json_value& object, const service_table& table,
                      bool stopped, site_change& change, findings& found) {
  const auto& kind = object["kind"].text();
  const auto& id = object["id"].text();
  const auto& fields = object["fields"];
  if (!found.require(resolve_id(id) == id && (id != "/" || kind == "group"),
                     "/id", "must be an absolute id"))
    return;
  if (object["delete"].is_true())
    return read_site_deletion(kind, id, table, change);
  if (!found.require(fields.is<json_object>(), "/fields", "must be an object"))
    return;
  warn_of_repeated_keys(fields, found);
  if (kind == "group")
    return read_site_group(fields, id, table, change.definitions, found);
  if (kind == "rule") {
    if (auto rule = read_rule(fields, found))
      change.rules[id] = std::move(*rule);
    else
      found.require(false, "/", text_of(rule.error()));
    return;
  }
  auto spec = kind == "app" && object["keep"].is_true()
                ? read_released_app(object, table, found)
                : read_site_service(object, table, found);
  // A tenant's apps could not be created without its scheduler.
  if (const auto* before = table.target_of(id); stopped && kind != "tenant")
    set_instances(spec, before != nullptr ? before->app().instances() : 0);
  change.definitions.services[id] = std::move(spec);
}

/// The errors of a whole change do not name their service, so this prepares
/// each one alone to see which has them.
void attribute_errors(site_change& change, const service_table& table,
                      timestamp version, const findings& whole) {
  std::set<std::string> texts;
  for (const auto& error : whole.errors)
    texts.insert(error_text(error));
  auto unclaimed = texts;
  for (const auto& [id, spec] : change.definitions.services) {
    if (!spec || change.errors.size() == findings::limit)
      continue;
    service_change alone;
    alone.services[id] = spec;
    findings own;
    prepare_change(alone, table, version, own);
    for (const auto& error : own.errors)
      if (auto text = error_text(error); texts.contains(text)) {
        add_finding(change.errors, text, site_kind_of(*spec), id);
        unclaimed.erase(text);
      }
  }
  for (const auto& text : unclaimed)
    add_finding(change.errors, text);
}

json_array secrets_of(const service_change& change) {
  json_array secrets;
  for (const auto& [id, spec] : change.services) {
    if (!spec)
      continue;
    std::set<std::string> names;
    add_used_secrets(spec->app(), names);
    for (const auto& container : spec->pod().containers())
      add_used_secrets(container_app(*spec, container), names);
    for (const auto& name : names)
      secrets.emplace_back(json_object{{"kind", site_kind_of(*spec)},
                                       {"id", id},
                                       {"instances", spec->app().instances()},
                                       {"role", spec->app().role()},
                                       {"name", name}});
  }
  return secrets;
}

} // namespace

site_change read_site_change(const json_value& body, const service_table& table,
                             bool stopped) {
  site_change change;
  change.definitions.removes_frameworks = true;
  change.definitions.policies_change = body["policiesChange"].is_true();
  change.ignores_cycles = body["ignoreCycles"].is_true();
  for (const auto& port : body["reservedPorts"].items())
    if (port.number() >= 1 && port.number() <= UINT16_MAX)
      change.definitions.reserved_ports.push_back(
        static_cast<uint32_t>(port.number()));
  // Shared, because it limits the patterns that one request may compile.
  findings found;
  for (const auto& object : body["objects"].items()) {
    read_site_object(object, table, stopped, change, found);
    for (const auto& error : std::exchange(found.errors, {}))
      add_finding(change.errors, error_text(error), object["kind"],
                  object["id"]);
    for (const auto& warning : std::exchange(found.warnings, {}))
      add_finding(change.warnings, warning, object["kind"], object["id"],
                  found.code_for(warning));
    if (change.errors.size() == findings::limit)
      break;
  }
  change.definitions.ignored = found.ignored;
  warn_of_missing_clients(change.definitions, table, found);
  for (const auto& warning : found.warnings)
    add_finding(change.warnings, warning, {}, {}, found.code_for(warning));
  auto rules = table.rules.size();
  for (const auto& [id, rule] : change.rules)
    rules = rules + (rule ? 1 : 0) - table.rules.count(id);
  if (rules > rules_limit)
    add_finding(change.errors,
                "there may be " + std::to_string(rules_limit) + " rules");
  return change;
}

json_value plan_site_change(site_change change, const service_table& table,
                            timestamp version, const service_context* running) {
  json_array demands;
  json_array samples;
  json_array changes;
  json_array deletes;
  json_array secrets;
  json_array totals;
  findings found;
  if (change.errors.empty()) {
    auto prepared = change.definitions;
    prepare_change(prepared, table, version, found);
    findings ignored;
    auto steps
      = plan_steps(prepared, table, change.ignores_cycles ? ignored : found);
    if (found.errors.empty()) {
      warn_of_taken_domains(prepared, table, found);
      changes = describe_change(prepared, table);
      secrets = secrets_of(prepared);
      totals = totals_of(prepared, change, table);
      deletes = deletions_of(table, steps);
      if (running != nullptr) {
        demands = demands_of_change(prepared, *running);
        samples = samples_of_change(prepared, *running);
      }
    } else {
      attribute_errors(change, table, version, found);
    }
  }
  for (const auto& warning : found.warnings)
    add_finding(change.warnings, warning, {}, {}, found.code_for(warning));
  for (const auto& [id, rule] : change.rules) {
    auto before = table.rules.contains(id) ? site_fields_of(table.rules.at(id))
                                           : json_value{};
    auto after = rule ? site_fields_of(*rule) : json_value{};
    if (to_json(before) != to_json(after))
      changes.push_back(object_change("rule", id, before, after));
  }
  return json_object{{"changes", std::move(changes)},
                     {"deletes", std::move(deletes)},
                     {"secrets", std::move(secrets)},
                     {"totals", std::move(totals)},
                     {"demands", std::move(demands)},
                     {"samples", std::move(samples)},
                     {"errors", std::move(change.errors)},
                     {"warnings", std::move(change.warnings)}};
}

} // namespace agora::service
