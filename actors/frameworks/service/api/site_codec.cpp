// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/site_codec.hpp"

#include "actors/frameworks/definition/api/object_change.hpp"
#include "actors/frameworks/definition/declared_keys.hpp"
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/codec/pod_codec.hpp"
#include "actors/frameworks/service/codec/short_form.hpp"
#include "actors/frameworks/service/state/service_goal.hpp"

#include <array>

namespace agora::service {

namespace {

/// In a site they stand beside the keys of the tenant's scheduler.
constexpr std::array tenant_keys{"guarantees", "limits", "weight",
                                 "servicePorts"};

json_value flattened(json_value definition) {
  definition.take("id");
  auto tenant = definition.take("tenant");
  for (const auto* key : tenant_keys)
    if (!tenant[key].is_null())
      definition.set(key, tenant.take(key));
  return definition;
}

void drop_tenant_defaults(json_value& fields, const service_scope& scope) {
  // A framework has no ports by default, but a tenant has one.
  if (fields["portDefinitions"].is_null())
    fields.set("portDefinitions", json_array{});
  json_value defaults = json_object{};
  set_tenant_defaults(defaults, scope.tenant_command);
  for (const auto& [key, value] : defaults.members())
    if (to_json(fields[key]) == to_json(value))
      fields.take(key);
}

/// The keys that is_same_config() leaves out.
bool changes_in_place(std::string_view key) {
  auto top = key.substr(0, key.find_first_of(".["));
  return top == "instances" || key == "scaling.instances" || top == "failover"
         || top == "guarantees" || top == "limits" || top == "weight"
         || std::ranges::any_of(keys_with<key::in_place>(),
                                [&](const auto* field) {
                                  return field->json_name() == top;
                                });
}

/// Null if the definition stays, although a deployment may still have work.
json_value describe_update(const service_table& table,
                           const service_entry& service, const Spec& after) {
  const auto& before = *service.target();
  if (is_same_target(before, after)) {
    // The definition is the wanted one, but nothing would ever roll it out.
    if (!is_upgrade_halted(table, service))
      return {};
    return object_change(site_kind_of(after), service.id, json_object{},
                         json_object{})
      .set("restarts", true);
  }
  auto change
    = object_change(site_kind_of(after), service.id,
                    flattened(full_form(before)), flattened(full_form(after)));
  auto restarts = before.config() != after.config()
                  && before.app().instances() > 0
                  && after.app().instances() > 0;
  auto fields = change["fields"].items();
  if (fields.empty() && !restarts)
    return {};
  for (auto& field : fields)
    field.set("restarts", restarts && !changes_in_place(field["key"].text()));
  return change.set("restarts", restarts).set("fields", std::move(fields));
}

void describe_groups(const service_change& change, const service_table& table,
                     json_array& changes) {
  auto has_below = [](const auto& by_id, const std::string& id) {
    auto below = entries_below(by_id, id);
    return below.begin() != below.end();
  };
  for (const auto& [id, dependencies] : change.groups) {
    auto known = table.groups.find(id);
    auto before = known != table.groups.end() ? site_fields_of(known->second)
                                              : json_value{};
    auto after = dependencies ? json_object{} : json_value{};
    if (dependencies && !dependencies->empty())
      after.set("dependencies", to_json_array(*dependencies));
    // A new group goes without saying if all it does is to hold something.
    if (!before.is_null() || !is_blank(after)
        || (!has_below(change.services, id) && !has_below(change.groups, id)))
      changes.push_back(object_change("group", id, before, after));
  }
}

} // namespace

std::string site_kind_of(const Spec& spec) {
  return spec.has_pod()             ? "pod"
         : spec.app().has_tenant()  ? "tenant"
         : is_framework(spec.app()) ? "framework"
                                    : "app";
}

json_value site_fields_of(const Spec& spec, const service_scope& scope) {
  const auto& app = spec.app();
  auto fields = flattened(short_form(spec));
  auto role = !is_framework(app)  ? scope.role
              : scope.role == "*" ? app.id().substr(1)
                                  : scope.role + app.id();
  // Without a role, a lone accepted one would be read as the role.
  const auto& accepted = app.accepted_resource_roles();
  if (app.role() == role && (accepted.size() != 1 || accepted[0] == "*"))
    fields.take("role");
  if (app.has_autoscale() && app.instances() > 0)
    fields.take("instances");
  if (is_blank(fields["failover"]))
    fields.take("failover");
  if (app.has_tenant())
    drop_tenant_defaults(fields, scope);
  return fields;
}

json_value site_fields_of(const GroupRecord& group) {
  json_object fields;
  if (!group.dependencies().empty())
    fields.emplace_back("dependencies", to_json_array(group.dependencies()));
  return fields;
}

json_value site_fields_of(const RuleRecord& rule) {
  json_object fields{{"acl", rule.acl()}};
  const std::map<std::string, std::string> sorted{rule.config().begin(),
                                                  rule.config().end()};
  if (!sorted.empty())
    fields.emplace_back("config", json_object(sorted.begin(), sorted.end()));
  return fields;
}

Spec read_site_service(const json_value& object, const service_table& table,
                       findings& found) {
  const auto& kind = object["kind"].text();
  auto definition = object["fields"];
  definition.set("id", object["id"]);
  if (kind == "pod")
    return read_pod(std::move(definition), "/", "", found);
  if (kind == "framework" && definition["failover"].is_null())
    definition.set("failover", json_object{});
  if (kind == "tenant") {
    json_object tenant;
    for (const auto* key : tenant_keys)
      tenant.emplace_back(key, definition.take(key));
    definition.set("tenant", std::move(tenant));
    set_tenant_defaults(definition, table.scope.tenant_command);
  }
  auto spec = read_app(std::move(definition), "/",
                       table.target_of(object["id"].text()), false, "", found);
  found.require(site_kind_of(spec) == kind, "/kind",
                "must be " + site_kind_of(spec) + " for these keys");
  return spec;
}

json_array describe_change(const service_change& change,
                           const service_table& table) {
  json_array changes;
  describe_groups(change, table, changes);
  for (const auto& [id, spec] : change.services) {
    const auto* service = table.find(id);
    const auto* before = table.target_of(id);
    json_value one;
    if (spec && before != nullptr)
      one = describe_update(table, *service, *spec);
    else if (spec)
      one = object_change(site_kind_of(*spec), id, {},
                          site_fields_of(*spec, table.scope));
    else if (before != nullptr)
      one = object_change(site_kind_of(*before), id, json_object{}, {});
    if (one.is_null())
      continue;
    if (const auto* lock
        = service != nullptr ? table.blocker_of(*service) : nullptr)
      one.set("lockedBy", lock->id);
    changes.push_back(std::move(one));
  }
  return changes;
}

} // namespace agora::service
