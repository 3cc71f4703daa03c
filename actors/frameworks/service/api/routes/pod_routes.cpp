// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/app_views.hpp"
#include "actors/frameworks/service/api/health_judge.hpp"
#include "actors/frameworks/service/api/pod_views.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/definition_routes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/codec/pod_codec.hpp"

namespace agora::service {

namespace {

/// `View` makes the JSON of a service.
template <class View>
http_response all_pods(const api_call& call, View view) {
  json_array pods;
  for (const auto& [id, service] : visible_services(call))
    if (service.target() != nullptr && service.is_pod())
      pods.push_back(view(service));
  return json_response(std::move(pods));
}

http_response deploy_pod(api_call& call, Spec spec) {
  auto id = spec.app().id();
  auto exists = find_pod(call, id) != nullptr;
  service_change change;
  change.services[id] = std::move(spec);
  if (exists && call.flag("rollback"))
    change.rolled_back.insert(id);
  return deploy_service(call, std::move(change), [&](const change_outcome&) {
    publish_pod_event(call, exists ? events::pod_updated : events::pod_created,
                      id);
    auto response = json_response(write_pod(*call.table().target_of(id)),
                                  exists ? 200 : 201);
    if (!exists)
      response.headers.emplace_back("Location", "/v2/pods" + id);
    return response;
  });
}

json_value judged_pod_view(const api_call& call, const service_entry& service,
                           health_judge& judge) {
  auto view = pod_status_view(service, call.now());
  if (call.embeds("agora")) {
    view.set("health", judge.health_of(service).as_json());
    add_release_keys(call, service, view);
  }
  return view;
}

} // namespace

void publish_pod_event(const api_call& call, const event_kind& kind,
                       const std::string& id) {
  call.commands.publish(
    kind, {{"clientIp", call.request.peer}, {"uri", "/v2/pods" + id}});
}

http_response list_pods(api_call& call) {
  return all_pods(call, [](const service_entry& service) {
    return write_pod(*service.target());
  });
}

http_response list_pod_statuses(api_call& call) {
  health_judge judge{call.view};
  return all_pods(call, [&](const service_entry& service) {
    return judged_pod_view(call, service, judge);
  });
}

http_response get_pod_status(api_call& call) {
  const auto* service = find_pod(call, call.id());
  health_judge judge{call.view};
  return service != nullptr
           ? json_response(judged_pod_view(call, *service, judge))
           : not_found("Pod", call.id());
}

http_response list_pod_versions(api_call& call) {
  const auto* service = find_pod(call, call.id());
  return service != nullptr ? json_response(versions_view(*service))
                            : not_found("Pod", call.id());
}

http_response get_pod(api_call& call) {
  const auto* service = find_pod(call, call.id());
  const auto* spec = service != nullptr ? service->target() : nullptr;
  if (spec != nullptr && call.captures.size() > 1)
    spec = service->find_version(parse_time(call.captures[1]).value_or(0));
  if (spec == nullptr)
    return not_found("Pod", call.id());
  auto definition = write_pod(*spec);
  if (call.captures.size() > 1 && call.embeds("agora"))
    add_image_digests(*service, *spec, definition);
  return json_response(definition);
}

http_response create_pod(api_call& call) {
  auto spec = read_pod(std::move(call.body), "/", "", call.found);
  if (call.found.errors.empty()
      && call.table().target_of(spec.app().id()) != nullptr
      && project_of(call).contains(spec.app().id()))
    return message_response(409, "A pod with id [" + spec.app().id()
                                   + "] already exists.");
  return deploy_pod(call, std::move(spec));
}

http_response update_pod(api_call& call) {
  if (call.body["id"].is_null())
    call.body.set("id", call.id());
  // A rollback sends a version back as it was shown.
  call.body.take("imageDigests");
  auto spec = read_pod(std::move(call.body), "/", "", call.found);
  call.found.require(spec.app().id() == call.id(), "/id",
                     "must be the id in the URL");
  return deploy_pod(call, std::move(spec));
}

http_response delete_pod(api_call& call) {
  if (find_pod(call, call.id()) == nullptr)
    return not_found("Pod", call.id());
  service_change change;
  change.services[call.id()].reset();
  return call.deploy(std::move(change), [&](const change_outcome& outcome) {
    publish_pod_event(call, events::pod_deleted, call.id());
    auto response = deployment_response(outcome);
    response.status = 202;
    return response;
  });
}

} // namespace agora::service
