// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/routes/operator_routes.hpp"

#include "actors/frameworks/kit/api_frontend.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "runtime/contract/actor_members.hpp"
#include "runtime/contract/owned_objects.hpp"

namespace agora::service {

namespace {

json_value operator_definition(const std::string& name,
                               const service_scope& scope, bool is_secure) {
  json_value definition = json_object{
    {"id", name},
    {"role", scope.role == "*" ? cluster_operators_role : scope.role},
    // An agent that has its programs elsewhere takes the one beside them.
    {"args", json_array{"/usr/bin/" + name, "serve"}},
    {"mem", 256},
    {"failover", json_object{{"reconnectTimeoutSeconds", 2}}}};
  // It and its apps find each other by name, wherever they run.
  const json_object port{{"containerPort", 8500}, {"hostPort", 0}};
  if (is_secure)
    definition.set("network", "cluster")
      .set("container", json_object{{"portMappings", json_array(1, port)}});
  return definition;
}

} // namespace

http_response start_operator(api_call& call) {
  const auto id = call.id();
  if (call.table().children.contains(id)
      && call.table().target_of(id) != nullptr)
    return json_response(json_object{});
  const auto& name = call.captures.at(0);
  if (name != postgres_operator_name && name != actor_members::operator_name)
    return message_response(404, "There is no operator " + name
                                   + "; `agora framework deploy` starts one");
  auto is_secure = is_authenticated(call.request.principal);
  if (!is_secure && name == postgres_operator_name)
    return message_response(409, "Databases need a cluster of `agorad init`");
  if (auto refusal = refusal_of_children(call))
    return *refusal;
  // The caller has no say in this definition, so a project's token may ask.
  service_change change;
  change.dry_run = call.dry_run();
  change.services[id]
    = read_app(operator_definition(name, call.table().scope, is_secure), "/",
               nullptr, false, "", call.found);
  return call.respond(call.commands.deploy(std::move(change), call.found));
}

kit::route_result forward_to_operator(const service_parts& view,
                                      const kit::api_call& call) {
  const auto& name = call.captures.at(0);
  const auto& table = view.context.table;
  const auto* spec = table.target_of("/" + name);
  auto child = table.children.find("/" + name);
  if (spec == nullptr || spec->app().has_tenant()
      || child == table.children.end())
    return {not_found("Operator", name)};
  const auto& reported = child->second.status;
  // Another program may have its last address by now.
  auto url = reported && reported->state() == v1::FrameworkStatus::CONNECTED
               ? view.directory.placements().url_of(*reported)
               : "";
  if (!is_http_url(url)
      || (is_authenticated(call.request.principal)
          && !url.starts_with("https://")))
    return {unavailable("The operator " + name
                        + " does not run; `agora explain framework " + name
                        + "` says why")};
  auto request = call.request;
  request.target.replace(0, request.target.find('?'),
                         "/" + percent_encode(call.captures.at(1)));
  // A project's ticket is good for nothing outside of that project.
  call.frontend.relay(std::move(request),
                      {url,
                       project_of(call) ? call.node.role : spec->app().role(),
                       false, "/agora/operators/" + name},
                      call.reply);
  return {};
}

} // namespace agora::service
