// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/failed_releases.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/definition_routes.hpp"
#include "actors/frameworks/service/api/routes/release_routes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/api/site_change.hpp"
#include "actors/frameworks/service/api/site_codec.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/state/orphans.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/validation/project_reach.hpp"

namespace agora::service {

namespace {

json_value listed_object(const std::string& kind, const std::string& id,
                         json_value fields) {
  json_value object = json_object{{"kind", kind}, {"id", id}};
  object.set("fields", std::move(fields));
  return object;
}

/// A rule can match any host and path, so a project may only keep or remove
/// one.
std::optional<http_response> refuse_project_site(const api_call& call) {
  auto project = project_of(call);
  const auto& table = call.table();
  if (!project)
    return std::nullopt;
  for (const auto& object : call.body["objects"].items())
    if (!project.contains_group(object["id"].text()))
      return access_response(outside_of(project));
  if (call.body["tenant"].text() != table.scope.path)
    return access_response(outside_of(project));
  auto change = read_site_change(call.body, table, call.flag("stopped"));
  for (const auto& [id, rule] : change.rules) {
    if (auto denied = check_project_service(project, table, id))
      return access_response(denied);
    if (auto kept = table.rules.find(id);
        rule
        && (kept == table.rules.end() || kept->second.acl() != rule->acl()))
      return access_response(
        refuse_reach(id, "a routing rule, which Compose makes of port 80; give "
                         "it domains, or x-agora.domains"));
  }
  return refuse_project_change(call, change.definitions, change.errors.empty());
}

/// A tenant's objects are checked before the tenant is created, or before it
/// gets more service ports. Their plan is made on a table of its own.
http_response plan_site(const api_call& call) {
  const auto& body = call.body;
  kit::commit_queue discarded;
  std::optional<service_table> assumed;
  auto is_new = body["tenant"].text() != call.table().scope.path;
  if (is_new) {
    assumed.emplace(discarded).scope
      = {.path = body["tenant"].text(),
         .role = body["role"].text(),
         .tenant_command = call.table().scope.tenant_command,
         .default_network = call.table().scope.default_network};
  } else if (!body["servicePorts"].is_null()) {
    assumed.emplace(call.table());
  }
  if (assumed) {
    auto ports = parse_service_ports(body["servicePorts"].text());
    if (!ports)
      return message_response(422, "servicePorts: " + text_of(ports.error()));
    assumed->scope.service_ports = std::move(*ports);
  }
  const auto& table = assumed ? *assumed : call.table();
  auto change = read_site_change(body, table, call.flag("stopped"));
  call.read_flags(change.definitions);
  auto replaces = !is_new && replaces_failed(call, change.definitions);
  if (!is_new)
    call.view.add_advice(change.definitions);
  auto plan
    = plan_site_change(std::move(change), table, table.newest_version + 1,
                       is_new ? nullptr : &call.view.context);
  if (replaces)
    plan.set("replacesFailed", true);
  // They count the other groups, and name their roles.
  if (project_of(call))
    plan.set("totals", json_array{});
  return json_response(plan.set("frameworkId", call.view.context.framework_id));
}

http_response deploy_site(api_call& call, service_change change) {
  const auto& table = call.table();
  std::vector<std::string> ids;
  std::set<std::string> existing;
  std::vector<std::string> removed_children;
  std::string child;
  for (auto& [id, spec] : change.services) {
    if (spec)
      ids.push_back(id);
    if (table.target_of(id) != nullptr)
      existing.insert(id);
    // Only a root may force a quota.
    if (spec && spec->app().has_tenant() && call.flag("force")
        && table.scope.is_root)
      spec->mutable_app()->mutable_tenant()->set_force(true);
    if (!spec && table.children.contains(id))
      removed_children.push_back(id);
    if (spec ? is_framework(spec->app()) : table.children.contains(id))
      child = id;
  }
  for (const auto& entry : change.groups)
    if (!change.services.contains(entry.first))
      ids.push_back(entry.first);
  if (!child.empty())
    if (auto refusal = refusal_of_children(call))
      return *refusal;
  call.read_flags(change);
  change.force = change.force || replaces_failed(call, change);
  auto taken = change.force ? take_over_cancelled(change, table) : json_array{};
  change.before_apply = [&] {
    for (const auto& id : removed_children)
      call.commands.set_recursive_removal(id, true);
  };
  auto is_alone = change.services.size() == 1;
  return call.deploy(std::move(change), [&](const change_outcome& outcome) {
    publish_definitions(call, ids, existing, outcome);
    if (is_alone && !child.empty())
      defer_to_master(call, child);
    return json_response(json_object{{"version", format_time(outcome.version)},
                                     {"deploymentId", outcome.deployment_id},
                                     {"takesOver", taken}});
  });
}

/// Such a change passes when the state is full, since it makes room.
bool only_deletes(const site_change& change) {
  auto is_kept = [](const auto& entry) {
    return entry.second.has_value();
  };
  return std::ranges::none_of(change.definitions.services, is_kept)
         && std::ranges::none_of(change.definitions.groups, is_kept)
         && std::ranges::none_of(change.rules, is_kept);
}

} // namespace

http_response get_site(api_call& call) {
  const auto& table = call.table();
  if (call.view.orphans.is_recovering())
    return unavailable(recovering_text);
  list_response list{"objects"};
  auto project = project_of(call);
  for (const auto& [id, group] : table.groups)
    if ((id != "/" || !group.dependencies().empty())
        && project.contains_group(id))
      list.add(listed_object("group", id, site_fields_of(group)));
  for (const auto& [id, service] : visible_services(call)) {
    const auto* spec = service.target();
    if (spec == nullptr)
      continue;
    if (spec->inferred() || orphan_spec(service) != nullptr)
      call.found.warn(id, "may not be defined as it runs, after the restore");
    auto object = listed_object(site_kind_of(*spec), id,
                                site_fields_of(*spec, table.scope));
    if (const auto* lock = table.blocker_of(service))
      object.set("lockedBy", lock->id);
    list.add(object);
  }
  for (const auto& [id, rule] : table.rules)
    if (project.contains(id))
      list.add(listed_object("rule", id, site_fields_of(rule)));
  return list.finish({{"tenant", table.scope.path}});
}

http_response apply_site(api_call& call) {
  if (!call.found.require(call.body["objects"].is<json_array>(), "/objects",
                          "must be an array"))
    return call.invalid();
  if (auto refusal = refuse_project_site(call))
    return *refusal;
  // A dry run has the warnings in its body, each with its object.
  call.found.warnings.clear();
  if (call.dry_run())
    return plan_site(call);
  // Another tenant's scheduler may have taken over the address.
  if (call.body["tenant"].text() != call.table().scope.path)
    return message_response(409, "this is the scheduler of another tenant");
  auto change = read_site_change(call.body, call.table(), call.flag("stopped"));
  for (const auto& error : change.errors)
    call.found.require(false, error["id"].text(), error["text"].text());
  if (!change.errors.empty())
    return call.invalid();
  if (auto full = call.table().budget().check_reserve(
        {change.rules.size(), call.request.body.size()});
      full && !only_deletes(change))
    return message_response(507, text_of(full));
  auto apply = [&](std::optional<size_t> release_bytes) {
    auto& definitions = change.definitions;
    definitions.release_bytes = release_bytes;
    auto response = definitions.services.empty() && definitions.groups.empty()
                      ? json_response(json_object{})
                      : deploy_site(call, std::move(definitions));
    call.found.warnings.clear();
    if (response.status == 200)
      for (auto& [id, rule] : change.rules)
        call.commands.set_rule(id, std::move(rule));
    return response;
  };
  return call.body["release"].is_null() ? apply({}) : release_site(call, apply);
}

} // namespace agora::service
