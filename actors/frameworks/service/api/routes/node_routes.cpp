// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr int callbacks_limit = 100;
constexpr size_t callback_url_bytes = 2048;

http_response change_callback(const api_call& call, const std::string& url,
                              bool is_subscribed) {
  const auto& kind = is_subscribed ? events::subscribe : events::unsubscribe;
  const json_object fields{{"clientIp", call.request.peer},
                           {"callbackUrl", url}};
  call.commands.set_callback(url, is_subscribed);
  call.commands.publish(kind, fields);
  auto response = json_response({});
  response.body = kit::make_event(kind, fields, call.now()).json();
  return response;
}

} // namespace

http_response get_info(api_call& call) {
  const auto& node = call.node;
  auto colon = node.address.rfind(':');
  return json_response(json_object{
    {"name", node.name},
    // The version of Marathon's API, by which clients choose features.
    {"version", "1.10.0"},
    {"buildref", node.software},
    {"elected", true},
    {"leader", node.address},
    {"frameworkId", call.view.context.framework_id},
    {"marathon_config", json_object{{"master", node.masters},
                                    {"framework_name", node.name},
                                    {"ha", true},
                                    {"checkpoint", true},
                                    {"hostname", node.address.substr(0, colon)},
                                    {"mesos_role", call.table().scope.role},
                                    {"features", json_array{}}}},
    {"http_config",
     json_object{{"http_port", std::stoi(node.address.substr(colon + 1))}}},
    {"zookeeper_config", json_object{}},
    {"event_subscriber",
     json_object{
       {"type", "http_callback"},
       {"http_endpoints", project_of(call)
                            ? json_array{}
                            : to_json_array(call.table().callbacks.urls())}}}});
}

http_response get_leader(api_call& call) {
  return json_response(json_object{{"leader", call.node.address}});
}

http_response abdicate(api_call& call) {
  if (!call.parameter("backup").empty() || !call.parameter("restore").empty())
    return message_response(400,
                            "backup and restore are not supported here; the "
                            "state is part of `agora backup`");
  call.sending.abdicates = true;
  return message_response(200, "Leadership abdicated");
}

http_response list_callbacks(api_call& call) {
  return json_response(json_object{
    {"callbackUrls", to_json_array(call.table().callbacks.urls())}});
}

http_response add_callback(api_call& call) {
  auto url = call.parameter("callbackUrl");
  const auto& urls = call.table().callbacks.urls();
  auto is_new = std::ranges::count(urls, url) == 0;
  call.found.require(url.size() <= callback_url_bytes && is_http_url(url),
                     "/callbackUrl", "must be an http or https URL");
  call.found.require(!is_new || urls.size() < callbacks_limit, "/callbackUrl",
                     "there are " + std::to_string(callbacks_limit)
                       + " callbacks already");
  if (!call.found.errors.empty())
    return call.invalid();
  return change_callback(call, url, true);
}

http_response remove_callback(api_call& call) {
  auto url = call.parameter("callbackUrl");
  if (!call.found.require(!url.empty(), "/callbackUrl", "is required"))
    return call.invalid();
  return change_callback(call, url, false);
}

} // namespace agora::service
