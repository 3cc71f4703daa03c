// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/routes/definition_routes.hpp"

#include "actors/frameworks/definition/published_keys.hpp"
#include "actors/frameworks/definition/short/short_keys.hpp"
#include "actors/frameworks/service/api/group_reader.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/api/site_codec.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/frameworks/service/codec/extension_codec.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/codec/pod_codec.hpp"
#include "actors/frameworks/service/codec/short_form.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/yaml/yaml_writer.hpp"

namespace agora::service {

namespace {

/// An app's or a pod's file in a site. A framework has the form of its route.
std::string editable_text(const Spec& spec, const service_scope& scope,
                          bool is_short = false) {
  if (is_framework(spec.app()))
    return to_yaml(short_form(spec));
  auto form = site_fields_of(spec, scope);
  if (is_short)
    form = spec.has_pod() ? with_short_keys(form, pod_short_keys)
                          : with_short_keys(form, app_short_keys);
  auto fields = form.members();
  fields.emplace(fields.begin(), "id", spec.app().id());
  return to_yaml(fields);
}

/// With the version in its place, each step of the autoscaler would be a
/// conflict, although the text does not have the count.
std::string revision_of_text(const std::string& text) {
  return encode_hex(sha256_of(text).substr(0, 8));
}

} // namespace

http_response list_keys(api_call&) {
  return json_response(published_service_keys());
}

http_response get_definition(api_call& call) {
  const auto* spec = call.table().target_of(call.id());
  if (spec == nullptr)
    return not_found("App", call.id());
  auto text = editable_text(*spec, call.table().scope);
  auto revision = revision_of_text(text);
  if (call.flag("short"))
    text = editable_text(*spec, call.table().scope, true);
  return json_response(json_object{{"yaml", text}, {"revision", revision}});
}

http_response edit_definition(api_call& call) {
  auto id = call.id();
  const auto* current = call.table().target_of(id);
  if (current == nullptr)
    return not_found("App", id);
  if (auto read = call.parameter("revision");
      !read.empty()
      && read != revision_of_text(editable_text(*current, call.table().scope)))
    return message_response(409, "'" + id + "' has changed since you read it");
  if (is_framework(current->app()))
    return deploy_framework(call);
  auto spec
    = current->has_pod()
        ? read_pod(std::move(call.body), "/", "", call.found)
        : read_app(std::move(call.body), "/", current, false, "", call.found);
  if (call.found.errors.empty())
    call.found.require(spec.app().id() == id, "/id", "must stay " + id);
  service_change change;
  change.services[id] = std::move(spec);
  return call.deploy(std::move(change), [&](const change_outcome& outcome) {
    publish_definitions(call, {id}, {id}, outcome);
    return deployment_response(outcome);
  });
}

void publish_definitions(const api_call& call,
                         const std::vector<std::string>& ids,
                         const std::set<std::string>& existing,
                         const change_outcome& outcome) {
  for (const auto& id : ids) {
    const auto* spec = call.table().target_of(id);
    if (spec == nullptr)
      publish_group_change(call, id, outcome);
    else if (spec->has_pod())
      publish_pod_event(
        call, existing.contains(id) ? events::pod_updated : events::pod_created,
        id);
    else
      publish_post(call, id, outcome);
  }
}

http_response deploy_definitions(api_call& call) {
  service_change change;
  auto ids
    = read_definitions(std::move(call.body), call.table(), change, call.found);
  std::set<std::string> existing;
  for (const auto& id : ids)
    if (id == "/" ? !call.table().services.empty()
                  : call.table().target_of(id) != nullptr
                      || call.table().groups.contains(id))
      existing.insert(id);
  if (auto refusal = refuse_project_change(call, change, false))
    return *refusal;
  if (call.request.method == "POST" && call.found.errors.empty()
      && !existing.empty())
    return message_response(409, "'" + *existing.begin() + "' exists already");
  return call.deploy(std::move(change), [&](const change_outcome& outcome) {
    publish_definitions(call, ids, existing, outcome);
    return deployment_response(outcome);
  });
}

http_response deploy_service(
  api_call& call, service_change change,
  const std::function<http_response(const change_outcome&)>& accepted) {
  if (!call.flag("dryRun") || !call.embeds("agora")
      || !call.found.errors.empty())
    return call.deploy(std::move(change), accepted);
  const auto& spec = *change.services.begin()->second;
  auto definition = spec.has_pod() ? write_pod(spec) : write_app(spec);
  if (!spec.has_pod())
    add_extension_keys(spec.app(), definition);
  for (const auto* derived : {"version", "versionInfo", "ports", "uris"})
    definition.take(derived);
  auto response = call.deploy(std::move(change), accepted);
  if (auto plan = parse_json(response.body); plan && response.status == 200)
    response.body = to_json(plan->set("definition", std::move(definition)));
  return response;
}

} // namespace agora::service
