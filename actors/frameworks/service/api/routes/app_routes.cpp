// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/service/api/app_filter.hpp"
#include "actors/frameworks/service/api/app_views.hpp"
#include "actors/frameworks/service/api/health_judge.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/definition_routes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/frameworks/service/codec/app_validator.hpp"
#include "actors/frameworks/service/codec/extension_codec.hpp"
#include "actors/frameworks/service/state/orphans.hpp"
#include "runtime/security/private_values.hpp"

#include <algorithm>

namespace agora::service {

namespace {

json_value judged_app_view(const api_call& call, const service_entry& service,
                           const app_embeds& embeds, health_judge& judge) {
  auto view = app_view(call.table(), service, embeds, call.now());
  if (embeds.extensions) {
    view.set("health", judge.health_of(service).as_json());
    add_release_keys(call, service, view);
  }
  return view;
}

/// What a viewer's filter may test, so that it confirms no guess of a label.
App as_searched_by_viewer(const App& app) {
  v1::Labels labels;
  for (const auto& entry : app.labels()) {
    auto& label = *labels.add_labels();
    label.set_key(entry.first);
    label.set_value(entry.second);
  }
  hide_private_values(labels);
  App shown;
  shown.set_id(app.id());
  for (const auto& label : labels.labels())
    (*shown.mutable_labels())[label.key()] = label.value();
  return shown;
}

/// `Entries` are those of a map of services.
template <class Entries>
http_response list_matching(const api_call& call, const Entries& entries,
                            const app_embeds& embeds,
                            bool is_for_balancers = false) {
  // A search would reveal a command letter by letter.
  if (!call.parameter("cmd").empty()
      && !sees_private_values(call.request.principal))
    return message_response(403, "Only an operator may search commands");
  auto passes = make_app_filter(call.parameter("id"), call.parameter("cmd"),
                                call.parameter("label"));
  if (!passes)
    return message_response(400, text_of(passes.error()));
  if (!call.parameter("label").empty()
      && !sees_private_values(call.request.principal))
    *passes = [filter = std::move(*passes)](const App& app) {
      return filter(as_searched_by_viewer(app));
    };
  list_response list{"apps"};
  health_judge judge{call.view};
  for (const auto& [id, service] : entries)
    if (service.target() != nullptr && !service.is_pod()
        && (*passes)(service.target()->app())) {
      auto view = judged_app_view(call, service, embeds, judge);
      if (is_for_balancers && embeds.tasks && is_hidden_from_balancers(service))
        view.set("tasks", json_array{});
      list.add(view);
    }
  return list.finish();
}

/// Whether the body has just `key`, and perhaps the id.
bool sets_only(const json_value& update, std::string_view key) {
  return !update[key].is_null()
         && std::ranges::all_of(update.members(), [key](const auto& member) {
              return member.first == "id" || member.first == key
                     || member.second.is_null();
            });
}

bool is_rollback(const json_value& update) {
  return sets_only(update, "version");
}

/// Adds the update of the app `id` to `change`.
/// @returns the 404, if the app or the version must exist and does not.
std::optional<http_response> add_update(api_call& call, service_change& change,
                                        const std::string& id,
                                        json_value update,
                                        const std::string& path) {
  const auto* service = find_app(call, id);
  auto is_patch = call.request.method == "PATCH";
  if (service == nullptr && (is_patch || is_rollback(update)))
    return not_found("App", id);
  call.found.require(!change.services.contains(id), path + "/id",
                     "is given twice");
  if (is_rollback(update)) {
    const auto& version = update["version"].text();
    const auto* spec = service->find_version(parse_time(version).value_or(0));
    if (spec == nullptr)
      return message_response(404, "App '" + id + "' does not exist in version "
                                     + version);
    // The old version of an upgrade has the count of a later scale.
    const auto* old = service->old_spec();
    change.services[id]
      = old != nullptr && old->version() == spec->version() ? *old : *spec;
    change.rolled_back.insert(id);
    return std::nullopt;
  }
  if (!update["version"].is_null() && update["versionInfo"].is_null())
    call.found.warn(path + "/version", "is ignored beside other fields");
  if (sets_only(update, "instances"))
    change.scaled.insert(id);
  // A null body must be refused, and not pass as an empty update.
  if (!update.is_null())
    update.set("id", id);
  // After a restore, omitted fields keep the values that orphans run with.
  const auto* base = service != nullptr ? service->target() : nullptr;
  auto running = service != nullptr ? running_version(*service) : std::nullopt;
  if (running)
    base = running->inferred() ? nullptr : &*running;
  change.services[id]
    = read_app(std::move(update), "/", base,
               is_patch || call.flag("partialUpdate", true), path, call.found);
  return std::nullopt;
}

void publish_check_changes(const api_call& call, const service_entry& service) {
  auto checks_of = [](const Spec& spec) {
    return spec.app().health_checks().empty() ? json_array{}
                                              : write_app(spec)["healthChecks"];
  };
  const auto& record = service.record;
  auto before = checks_of(record.original());
  auto after = checks_of(record.target());
  if (to_json(before) == to_json(after))
    return;
  for (const auto& check : before.items())
    call.commands.publish(events::remove_health_check,
                          {{"appId", service.id}, {"healthCheck", check}});
  for (const auto& check : after.items())
    call.commands.publish(events::add_health_check,
                          {{"appId", service.id},
                           {"version", format_time(record.target().version())},
                           {"healthCheck", check}});
}

http_response restart(api_call& call, const Spec& spec) {
  service_change change;
  change.services[call.id()] = spec;
  change.restart = true;
  return call.deploy(std::move(change));
}

} // namespace

void publish_post(const api_call& call, const std::string& id,
                  const change_outcome& outcome) {
  const auto& service = *call.table().find(id);
  call.commands.publish(events::api_post,
                        {{"clientIp", call.request.peer},
                         {"uri", "/v2/apps" + id},
                         {"appDefinition", write_app(*service.target())}});
  if (!outcome.steps.empty() && service.target()->version() == outcome.version)
    publish_check_changes(call, service);
}

http_response list_apps(api_call& call) {
  auto embeds = embeds_of(call, {.counts = true, .deployments = true});
  // Prometheus routes nothing, and differs from balancers only by this slash.
  auto is_prometheus = call.request.target.find("/apps/?") != std::string::npos;
  return list_matching(call, visible_services(call), embeds,
                       !embeds.extensions && !is_prometheus);
}

http_response get_app(api_call& call) {
  auto embeds = embeds_of(
    call,
    {.counts = true, .deployments = true, .tasks = true, .failure = true});
  auto id = call.id();
  if (id.ends_with("/*"))
    return list_matching(
      call, entries_below(call.table().services, parent_of(id)), embeds);
  const auto* service = find_app(call, id);
  if (service == nullptr)
    return not_found("App", id);
  health_judge judge{call.view};
  return json_response(
    json_object{{"app", judged_app_view(call, *service, embeds, judge)}});
}

http_response list_app_versions(api_call& call) {
  const auto* service = find_app(call, call.id());
  if (service == nullptr)
    return not_found("App", call.id());
  return json_response(json_object{{"versions", versions_view(*service)}});
}

http_response get_app_version(api_call& call) {
  const auto* service = find_app(call, call.id());
  const auto& version = call.captures.at(1);
  const auto* spec = service != nullptr
                       ? service->find_version(parse_time(version).value_or(0))
                       : nullptr;
  if (spec == nullptr)
    return message_response(404, "App '" + call.id()
                                   + "' does not exist in version " + version);
  auto definition = write_app(*spec);
  if (call.embeds("agora")) {
    add_extension_keys(spec->app(), definition);
    add_image_digests(*service, *spec, definition);
  }
  return json_response(definition);
}

http_response create_app(api_call& call) {
  auto spec
    = read_app(std::move(call.body), "/", nullptr, false, "", call.found);
  auto id = spec.app().id();
  if (call.found.errors.empty() && call.table().target_of(id) != nullptr
      && project_of(call).contains(id))
    return message_response(409, "An app with id [" + id + "] already exists.");
  service_change change;
  change.services[id] = std::move(spec);
  return call.deploy(std::move(change), [&](const change_outcome& outcome) {
    publish_post(call, id, outcome);
    auto response = json_response(
      app_view(call.table(), *call.table().find(id),
               {.counts = true, .deployments = true, .tasks = true},
               call.now()),
      201);
    response.headers.emplace_back("Location", "/v2/apps" + id);
    return response;
  });
}

http_response update_app(api_call& call) {
  auto id = read_service_id(call.id(), "/", "/id", call.found);
  const auto& named = call.body["id"].text();
  call.found.require(named.empty() || resolve_id(named) == id
                       || resolve_id(named, parent_of(id)) == id,
                     "/id", "must be the id in the URL");
  auto exists = find_app(call, id) != nullptr;
  service_change change;
  if (auto missing = add_update(call, change, id, std::move(call.body), ""))
    return *missing;
  return deploy_service(
    call, std::move(change), [&](const change_outcome& outcome) {
      publish_post(call, id, outcome);
      auto response = deployment_response(outcome);
      if (!exists) {
        response.status = 201;
        response.headers.emplace_back("Location", "/v2/apps" + id);
      }
      return response;
    });
}

http_response update_apps(api_call& call) {
  service_change change;
  std::vector<std::string> ids;
  call.found.require(call.body.is<json_array>(), "/", "must be an array");
  for (const auto& update : call.body.items()) {
    auto path = item_path("/", ids.size());
    ids.push_back(
      read_service_id(update["id"].text(), "/", path + "/id", call.found));
    if (call.found.errors.size() == findings::limit)
      break;
    if (auto missing = add_update(call, change, ids.back(), update, path))
      return *missing;
  }
  return call.deploy(std::move(change), [&](const change_outcome& outcome) {
    for (const auto& id : ids)
      publish_post(call, id, outcome);
    return deployment_response(outcome);
  });
}

http_response restart_app(api_call& call) {
  const auto* service = find_app(call, call.id());
  return service != nullptr ? restart(call, *service->target())
                            : not_found("App", call.id());
}

http_response restart_service(api_call& call) {
  const auto* spec = call.table().target_of(call.id());
  return spec != nullptr ? restart(call, *spec) : not_found("App", call.id());
}

http_response delete_app(api_call& call) {
  if (find_app(call, call.id()) == nullptr)
    return not_found("App", call.id());
  service_change change;
  change.services[call.id()].reset();
  return call.deploy(std::move(change));
}

} // namespace agora::service
