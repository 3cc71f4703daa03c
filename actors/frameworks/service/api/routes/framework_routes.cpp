// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/frameworks/service/codec/app_validator.hpp"
#include "actors/frameworks/service/codec/extension_codec.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"

namespace agora::service {

namespace {

/// Answers once the master has accepted or refused the change.
http_response deploy_child(api_call& call, const std::string& id,
                           std::optional<Spec> spec) {
  if (auto refusal = refusal_of_children(call))
    return *refusal;
  service_change change;
  change.removes_frameworks = !spec;
  change.services[id] = std::move(spec);
  return call.deploy(std::move(change), [&](const change_outcome& outcome) {
    defer_to_master(call, id);
    return deployment_response(outcome);
  });
}

} // namespace

std::optional<http_response> refusal_of_children(const api_call& call) {
  if (call.table().scope.runs_frameworks()
      && !call.view.frameworks.is_current())
    return unavailable(
      "The master has not listed this framework's children yet");
  return std::nullopt;
}

void defer_to_master(api_call& call, const std::string& id) {
  call.sending.defer = [commands = call.commands, reply = call.reply,
                        id](const http_response& accepted) {
    commands.await_master(id, [reply, accepted](const std::string& refusal) {
      reply->send(refusal.empty() ? accepted : message_response(422, refusal));
    });
  };
}

http_response get_framework(api_call& call) {
  const auto* spec = call.table().target_of(call.id());
  if (spec == nullptr || !is_framework(spec->app()))
    return not_found("Framework", call.id());
  auto definition = write_app(*spec);
  keep_framework_keys(spec->app(), definition);
  add_extension_keys(spec->app(), definition);
  return json_response(definition);
}

http_response deploy_framework(api_call& call) {
  auto id = read_service_id(call.id(), "/", "/id", call.found);
  const auto& named = call.body["id"].text();
  call.found.require(named.empty() || resolve_id(named) == id, "/id",
                     "must be the id in the URL");
  call.body.set("id", id);
  if (call.body["failover"].is_null())
    call.body.set("failover", json_object{});
  return deploy_child(call, id,
                      read_app(std::move(call.body), "/",
                               call.table().target_of(id), false, "",
                               call.found));
}

http_response remove_framework(api_call& call) {
  auto id = call.id();
  if (!call.table().children.contains(id)
      || call.table().target_of(id) == nullptr)
    return not_found("Framework", id);
  // Before the deletion, so that a new scheduler never finds that without it.
  if (!call.dry_run())
    call.commands.set_recursive_removal(id, call.flag("recursive"));
  return deploy_child(call, id, std::nullopt);
}

http_response create_tenant(api_call& call) {
  auto& body = call.body;
  set_tenant_defaults(body, call.table().scope.tenant_command);
  auto spec = read_app(std::move(body), "/", nullptr, false, "", call.found);
  auto id = spec.app().id();
  if (call.found.errors.empty() && call.table().target_of(id) != nullptr)
    return message_response(409, "'" + id.substr(1) + "' exists already");
  // Balancers know frameworks by name.
  for (const auto& [other_id, other] : call.view.directory.frameworks())
    if (other.has_own_catalog() && !other.has_lineage()
        && "/" + other.name() == id)
      return message_response(409, "the service framework " + other_id
                                     + " has the name '" + other.name()
                                     + "' already");
  return deploy_child(call, id, std::move(spec));
}

http_response update_tenant(api_call& call) {
  auto id = call.id();
  const auto* current = call.table().target_of(id);
  if (current == nullptr || !current->app().has_tenant())
    return not_found("Tenant", id.substr(1));
  auto& body = call.body;
  if (!call.found.require(!body.is_null(), "", "must be an object"))
    return call.invalid();
  if (const auto& given = body["tenant"];
      given.is_null() || given.is<json_object>()) {
    auto merged = write_definition(current->app().tenant());
    merged.take("force");
    for (const auto& [key, value] : given.members())
      merged.set(key, value);
    body.set("tenant", std::move(merged));
  }
  body.set("id", id);
  return deploy_child(
    call, id, read_app(std::move(body), "/", current, true, "", call.found));
}

} // namespace agora::service
