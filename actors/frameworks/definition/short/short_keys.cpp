// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/short/short_keys.hpp"

#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/definition/short/volumes_key.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/network/network_keys.hpp"
#include "runtime/validation/network_options.hpp"

#include <algorithm>
#include <cmath>
#include <set>

namespace agora::service {

namespace {

/// With Marathon's 60 s, an instance that hangs gets requests for a minute.
constexpr int short_health_interval_seconds = 5;

status unusable(std::string why) {
  return fail(errc::invalid_argument, std::move(why));
}

/// Sets a member by a path such as "container.docker.image".
void set_nested(json_value& holder, std::string_view path, json_value value) {
  if (is_blank(holder))
    holder = json_object{};
  auto dot = path.find('.');
  if (dot != std::string_view::npos) {
    auto inner = holder[path.substr(0, dot)];
    set_nested(inner, path.substr(dot + 1), std::move(value));
    value = std::move(inner);
  }
  holder.set(path.substr(0, dot), std::move(value));
}

bool is_one_word(const json_value& value) {
  return value.is<std::string>() && !is_blank(value)
         && value.text().find_first_of(" \t\r\n") == std::string::npos;
}

bool is_count_up_to(double number, double limit) {
  return number >= 1 && number <= limit && number == std::trunc(number);
}

status expand_image(const json_value& given, json_value& definition) {
  const auto& image = given["image"];
  if (!is_one_word(image))
    return unusable("must be a reference such as nginx:1.25");
  if (const auto& other = given["container"]["docker"]["image"];
      !is_blank(other) && other.text() != image.text())
    return unusable("contradicts container.docker.image");
  set_nested(definition, "container.docker.image", image);
  return {};
}

/// The item of `networks` that `network` stands for; null if there is none.
json_value long_network(const json_value& given) {
  const auto& name = given["network"].text();
  if (name == "host" || name == "bridge")
    return json_object{{"mode", name == "host" ? "host" : bridge_mode}};
  // Old definitions have Docker's BRIDGE or USER here by mistake.
  if (ascii_lower(name) != network::cluster_network_name
      && (name != ascii_lower(name) || check_network_name(name)))
    return {};
  return json_object{{"mode", named_mode}, {"name", ascii_lower(name)}};
}

status expand_network(const json_value& given, json_value& definition) {
  auto wanted = long_network(given);
  if (wanted.is_null())
    return unusable("must be one lower-case name, as in network: cluster");
  if (asks_for_cluster_network(given))
    definition.set("network", network::cluster_network_name);
  const auto& networks = definition["networks"].items();
  auto first = networks.empty() ? json_value{} : networks[0];
  auto mode = first["mode"].is_null() ? named_mode : first["mode"].text();
  if (mode == wanted["mode"].text()
      && first["name"].text() == wanted["name"].text())
    return {};
  if (!is_blank(given["ipAddress"])
      || !is_blank(given["container"]["docker"]["network"]))
    return unusable(
      "cannot be combined with ipAddress or container.docker.network");
  if (!is_blank(given["networks"]))
    return unusable("is " + given["network"].text()
                    + ", which contradicts the first item of networks");
  definition.set("networks", json_array(1, wanted));
  // The host ports that the bridge has added would bypass the policy.
  if (mode == bridge_mode && given["container"].is_null()) {
    auto mappings = definition["container"]["portMappings"].items();
    for (auto& mapping : mappings)
      if (mapping["hostPort"].number() == 0)
        mapping.take("hostPort");
    set_nested(definition, "container.portMappings", std::move(mappings));
  }
  return {};
}

bool uses_host_network(const json_value& definition) {
  const auto& networks = definition["networks"].items();
  return networks.empty() || ascii_lower(networks[0]["mode"].text()) == "host";
}

status check_port_applies(double port, const json_value& given,
                          const json_value& definition) {
  for (const std::string key : {"network", "portMappings"})
    if (!is_blank(given["container"]["docker"][key]))
      return unusable("cannot be combined with container.docker." + key);
  if (const auto& mappings = given["container"]["portMappings"].items();
      !mappings.empty()
      && number_in(mappings[0]["containerPort"]).value_or(port) != port)
    return unusable("contradicts container.portMappings");
  if (!uses_host_network(definition))
    return {};
  if (is_blank(definition["container"]["docker"]["image"]))
    return unusable(
      "needs an image or network: cluster; else listen on $PORT0");
  if (given["network"].text() == "host")
    return unusable("needs the bridge, which contradicts network");
  for (const std::string key :
       {"networks", "ipAddress", "portDefinitions", "requirePorts"})
    if (!is_blank(given[key]))
      return unusable("needs the bridge, which contradicts " + key);
  return {};
}

status expand_port(const json_value& given, json_value& definition) {
  auto port = number_in(given["port"]).value_or(0);
  if (!is_count_up_to(port, UINT16_MAX))
    return unusable("must be one number from 1 to 65535");
  if (auto bad = check_port_applies(port, given, definition))
    return bad;
  if (uses_host_network(definition))
    definition.set("networks",
                   json_array(1, json_object{{"mode", bridge_mode}}));
  auto mappings = definition["container"]["portMappings"].items();
  // An app that moves to the bridge keeps its service ports.
  if (mappings.empty())
    mappings = to_json_array(
      definition.take("portDefinitions").items(), [](json_value one) {
        return one.is_null() ? one : one.set("servicePort", one.take("port"));
      });
  if (mappings.empty())
    mappings.emplace_back(json_object{{"name", "default"}});
  if (!mappings[0].is_null())
    mappings[0].set("containerPort", port);
  set_nested(definition, "container.portMappings", std::move(mappings));
  return {};
}

status expand_domains(const json_value& given, json_value& definition) {
  constexpr size_t host_bytes_limit = 253;
  const auto& domains = given["domains"];
  std::vector<std::string> hosts;
  for (const auto& item : domains.items())
    hosts.push_back(item.text());
  if (!domains.is<json_array>())
    hosts = split_words(domains.text(), ", ");
  if (!domains.is<json_array>() && hosts.empty())
    return unusable("must be a list such as [web.example]");
  for (const auto& host : hosts)
    if (!is_token(host.substr(host.starts_with("*.") ? 2 : 0), ".-_",
                  host_bytes_limit)
        || host.starts_with('-'))
      return unusable("must have host names such as web.example, not "
                      + quoted_excerpt(host));
  const auto place = std::string{"labels."} + domains_label;
  if (const auto& other = given["labels"][domains_label];
      !other.is_null() && split_words(other.text(), ", ") != hosts)
    return unusable("contradicts " + place);
  if (!hosts.empty())
    set_nested(definition, place, join_words(hosts, ","));
  else if (auto labels = definition["labels"];
           !labels.take(domains_label).is_null())
    definition.set("labels", std::move(labels));
  return {};
}

status expand_health(const json_value& given, json_value& definition) {
  const auto& path = given["health"];
  if (!is_one_word(path) || !path.text().starts_with('/'))
    return unusable("must be a path such as /health; other checks go into "
                    "healthChecks");
  auto checks = definition["healthChecks"].items();
  auto http = std::ranges::find_if(checks, [](const json_value& one) {
    return !one["path"].is_null();
  });
  if (!is_blank(given["healthChecks"])
      && (http == checks.end() || (*http)["path"].text() != path.text()))
    return unusable("contradicts healthChecks");
  if (http != checks.end())
    http->set("path", path);
  else
    checks.emplace_back(json_object{
      {"path", path}, {"intervalSeconds", short_health_interval_seconds}});
  definition.set("healthChecks", std::move(checks));
  return {};
}

} // namespace

status expand_short_key(std::string_view key, const json_value& given,
                        json_value& definition) {
  if (given[key].is_null())
    return {};
  if (key == "image")
    return expand_image(given, definition);
  if (key == "network")
    return expand_network(given, definition);
  if (key == "port")
    return expand_port(given, definition);
  if (key == "domains")
    return expand_domains(given, definition);
  return key == "health" ? expand_health(given, definition)
                         : expand_volumes(given, volume_user::app, definition);
}

bool defaults_to_bridge(const json_value& given, const json_value& definition) {
  const auto& docker = definition["container"]["docker"];
  auto names_network = [](const json_value& parameter) {
    const auto& key = parameter["key"].text();
    return key == "network" || key == "net";
  };
  // Drivers, executors, gangs and schedulers reach their agent, their peers or
  // the masters on the host's network.
  for (const auto* key : {"networks", "portDefinitions", "requirePorts", "csi",
                          "executor", "gang", "tenant"})
    if (!is_blank(definition[key]))
      return false;
  // Releases that 0.24 has stored mean `network_mode: host` by no network.
  return !given["image"].is_null() && definition["ipAddress"].is_null()
         && definition["failover"].is_null() && is_blank(docker["network"])
         && std::ranges::none_of(docker["parameters"].items(), names_network)
         && definition["labels"]["compose.project"].is_null();
}

void apply_default_network(const json_value& given, json_value& definition) {
  auto is_moved = defaults_to_bridge(given, definition);
  if (is_moved)
    definition.set("networks",
                   json_array(1, json_object{{"mode", bridge_mode}}));
  // An update finds the app on the bridge already. Its empty portDefinitions
  // must still count, or repeating a request would add a host port.
  auto stays = given["network"].is_null() && defaults_to_bridge(given, given)
               && !uses_host_network(definition);
  const auto& ports = (is_moved ? definition : given)["portDefinitions"];
  if ((is_moved || stays) && ports.is<json_array>()
      && definition["container"]["portMappings"].is_null())
    set_nested(definition, "container.portMappings", json_array{});
}

bool asks_for_cluster_network(const json_value& given) {
  const auto& value = given["network"];
  return ascii_lower((value.items().empty() ? value : value.items()[0]).text())
         == network::cluster_network_name;
}

void declare_used_secrets(App& app) {
  std::set<std::string> used{app.container().docker().pull_config().secret()};
  for (const auto& variable : app.secret_env())
    used.insert(variable.second);
  for (const auto& volume : app.container().host_volumes())
    used.insert(volume.secret());
  for (const auto& name : used)
    if (!name.empty() && !app.secrets().contains(name))
      (*app.mutable_secrets())[name].set_source(name);
}

} // namespace agora::service
