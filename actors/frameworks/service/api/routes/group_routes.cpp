// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/app_views.hpp"
#include "actors/frameworks/service/api/group_reader.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/definition_routes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/frameworks/service/codec/app_validator.hpp"
#include "actors/frameworks/service/codec/pod_codec.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// Writes a group as it is, or as it was at a version.
class group_writer {
public:
  group_writer(const api_call& call, std::optional<timestamp> version)
    : call_(call), version_(version), embeds_(embeds_of(call)) {
    auto is_chosen = !call.parameter("embed").empty();
    with_groups_ = !is_chosen || call.embeds("groups");
    with_pods_ = !is_chosen || call.embeds("pods");
    with_apps_
      = !is_chosen || std::ranges::any_of(call.query, [](const auto& field) {
          return field.first == "embed"
                 && field.second.starts_with("group.apps");
        });
  }

  json_value write(const std::string& id) const {
    const auto& table = call_.table();
    const auto& record = table.groups.at(id);
    json_array apps;
    json_array pods;
    json_array groups;
    for (const auto& [child, service] : entries_below(table.services, id)) {
      const auto* spec
        = version_ ? spec_at(service, *version_) : service.target();
      if (spec == nullptr || parent_of(child) != id)
        continue;
      if (spec->has_pod() && with_pods_)
        pods.push_back(write_pod(*spec));
      else if (!spec->has_pod() && with_apps_)
        apps.push_back(version_
                         ? write_app(*spec)
                         : app_view(table, service, embeds_, call_.now()));
    }
    for (const auto& entry : entries_below(table.groups, id))
      if (with_groups_ && parent_of(entry.first) == id)
        groups.push_back(write(entry.first));
    auto newest = record.versions().empty() ? 0 : *record.versions().rbegin();
    json_value view
      = json_object{{"id", id},
                    {"dependencies", to_json_array(record.dependencies())},
                    {"version", format_time(version_.value_or(newest))}};
    view.set("apps", std::move(apps)).set("pods", std::move(pods));
    view.set("groups", std::move(groups));
    return view;
  }

private:
  const api_call& call_;
  std::optional<timestamp> version_;
  app_embeds embeds_;
  bool with_groups_;
  bool with_pods_;
  bool with_apps_;
};

/// The version in the URL, if the group has it.
std::optional<timestamp> named_version(const api_call& call) {
  auto group = call.table().groups.find(call.id());
  auto version = parse_time(call.captures.at(1));
  if (group == call.table().groups.end() || !version
      || !has_version(group->second, *version))
    return std::nullopt;
  return version;
}

http_response no_such_version(const api_call& call) {
  return message_response(404, "Group '" + call.id()
                                 + "' does not exist in version "
                                 + call.captures.at(1));
}

http_response deploy_group(api_call& call, const std::string& id,
                           service_change change, int status = 200) {
  return call.deploy(std::move(change), [&](const change_outcome& outcome) {
    publish_group_change(call, id, outcome);
    auto response = deployment_response(outcome);
    response.status = status;
    if (status == 201)
      response.headers.emplace_back("Location", "/v2/groups" + id);
    return response;
  });
}

/// Reads the body, whose id is resolved against the URL's.
std::string read_body(api_call& call, service_change& change) {
  auto base = read_id(call.id(), "/", "/id", call.found);
  auto id
    = read_group(std::move(call.body), base, call.table(), change, call.found);
  call.found.require(id == base || id.starts_with(prefix_of(base)), "/id",
                     "must be the group in the URL, or lie below it");
  return id;
}

} // namespace

void publish_group_change(const api_call& call, const std::string& id,
                          const change_outcome& outcome) {
  call.commands.publish(
    events::group_change_success,
    {{"groupId", id}, {"version", format_time(outcome.version)}});
}

http_response get_group(api_call& call) {
  std::optional<timestamp> version;
  if (call.captures.size() > 1) {
    version = named_version(call);
    if (!version)
      return no_such_version(call);
  } else if (!call.table().groups.contains(call.id())) {
    return not_found("Group", call.id());
  }
  return json_response(group_writer{call, version}.write(call.id()));
}

http_response list_group_apps(api_call& call) {
  // A group may be named "apps".
  if (auto named = prefix_of(call.id()) + "apps";
      call.table().groups.contains(named))
    return json_response(group_writer{call, std::nullopt}.write(named));
  if (!call.table().groups.contains(call.id()))
    return not_found("Group", call.id());
  json_array apps;
  for (const auto& [id, service] :
       entries_below(call.table().services, call.id()))
    if (service.target() != nullptr && !service.is_pod())
      apps.push_back(
        app_view(call.table(), service, embeds_of(call), call.now()));
  return json_response(std::move(apps));
}

http_response list_group_versions(api_call& call) {
  auto group = call.table().groups.find(call.id());
  if (group == call.table().groups.end())
    return not_found("Group", call.id());
  auto versions = to_json_array(group->second.versions(), format_time);
  std::ranges::reverse(versions);
  return json_response(std::move(versions));
}

http_response create_group(api_call& call) {
  service_change change;
  auto id = read_body(call, change);
  auto exists = id == "/" ? !call.table().services.empty()
                          : call.table().groups.contains(id);
  if (call.found.errors.empty() && exists
      && project_of(call).contains_group(id))
    return message_response(
      409,
      "Group " + id + " is already created. Use PUT to change this group.");
  return deploy_group(call, id, std::move(change), 201);
}

http_response update_group(api_call& call) {
  if (call.request.method == "PATCH"
      && !call.table().groups.contains(call.id()))
    return not_found("Group", call.id());
  for (const auto* key : {"apps", "pods", "groups"})
    call.found.require(
      call.request.method != "PATCH" || call.body[key].is_null(),
      std::string{"/"} + key, "is replaced by PUT, not by PATCH");
  service_change change;
  auto id = read_body(call, change);
  return deploy_group(call, id, std::move(change));
}

http_response restore_group(api_call& call) {
  auto version = named_version(call);
  if (!version)
    return no_such_version(call);
  service_change change;
  restore_services(call.id(), *version, call.table(), change);
  for (const auto& entry : change.services)
    change.rolled_back.insert(entry.first);
  return deploy_group(call, call.id(), std::move(change));
}

http_response delete_group(api_call& call) {
  if (!call.table().groups.contains(call.id()))
    return not_found("Group", call.id());
  service_change change;
  remove_group(call.id(), call.table(), change);
  return deploy_group(call, call.id(), std::move(change));
}

} // namespace agora::service
