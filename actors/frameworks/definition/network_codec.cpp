// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/network_codec.hpp"

#include "actors/frameworks/definition/cluster_keys.hpp"
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/network/network_keys.hpp"
#include "runtime/validation/network_options.hpp"

#include <algorithm>
#include <set>

namespace agora::service {

namespace {

json_array one_network(const char* mode, const json_value& name = {},
                       const json_value& labels = {}) {
  return json_array(
    1, json_object{{"mode", mode}, {"name", name}, {"labels", labels}});
}

std::string mode_of(const json_value& network) {
  return network["mode"].is_null() ? named_mode
                                   : ascii_lower(network["mode"].text());
}

std::string first_mode(const json_value& app) {
  const auto& networks = app["networks"].items();
  return networks.empty() ? "host" : mode_of(networks[0]);
}

const char* mode_of_docker(const std::string& network) {
  if (network == "user")
    return named_mode;
  return network == "bridge" ? bridge_mode : "host";
}

/// A null item stays null, so that it is refused and does not get defaults.
json_value with_key_renamed(json_value port, const char* from, const char* to) {
  return port.is_null() ? port : port.set(to, port.take(from));
}

/// Before Marathon had named networks, people passed --net to Docker.
void upgrade_net_parameter(json_value& app, json_value& docker,
                           const std::string& place, findings& found) {
  auto parameters = docker["parameters"].items();
  auto given = std::ranges::find_if(parameters, [](const json_value& one) {
    return (one["key"].text() == "net" || one["key"].text() == "network")
           && one["value"].text() != "default"
           && !check_network_name(one["value"].text());
  });
  if (given == parameters.end())
    return;
  const auto& name = (*given)["value"].text();
  if (first_mode(app) != named_mode
      || app["networks"].items()[0]["name"].is_null())
    app.set("networks", one_network(named_mode, name));
  found.require(app["networks"].items()[0]["name"].text() == name, place,
                "contradicts networks");
  parameters.erase(given);
  docker.set("parameters", std::move(parameters));
}

/// Before Marathon 1.5, the network and its ports were in `docker`.
void upgrade_docker_network(json_value& app, json_value& container,
                            const std::string& place, findings& found) {
  auto docker = container.take("docker");
  if (is_blank(docker))
    return;
  auto network = ascii_lower(docker.take("network").text());
  found.require(network.empty() || network == "host" || network == "bridge"
                  || network == "none" || network == "user",
                place + "/network", "must be one of HOST, BRIDGE, USER, NONE");
  if (!network.empty() && (network != "user" || first_mode(app) != named_mode))
    app.set("networks", one_network(mode_of_docker(network)));
  upgrade_net_parameter(app, docker, place + "/parameters", found);
  if (auto parameters = docker["parameters"].items(); network == "none") {
    parameters.emplace_back(json_object{{"key", "network"}, {"value", "none"}});
    docker.set("parameters", std::move(parameters));
  }
  auto mappings = docker.take("portMappings");
  if (!is_blank(mappings) && network == "host" && first_mode(app) == "host")
    found.warn(place + "/portMappings", "has no effect on the host network");
  else if (!mappings.is_null() && is_blank(container["portMappings"]))
    container.set("portMappings", std::move(mappings));
  else if (!is_blank(mappings))
    found.warn(place + "/portMappings",
               "is ignored; container.portMappings counts");
  container.set("docker", std::move(docker));
}

/// Before Marathon 1.5, `ipAddress` named the network.
/// @returns its discovery ports, as port mappings.
json_array upgrade_ip_address(json_value& app, const std::string& place,
                              findings& found) {
  auto given = app.take("ipAddress");
  if (is_blank(given)
      || !found.require(given.is<json_object>(), place, "must be an object"))
    return {};
  auto name = given.take("networkName");
  auto labels = given.take("labels");
  if (!is_blank(name) || first_mode(app) != named_mode)
    app.set("networks", one_network(named_mode, name, labels));
  else if (!is_blank(labels))
    found.warn(place + "/labels", "is ignored; networks counts");
  if (!is_blank(given.take("groups")))
    found.warn(place + "/groups", "has no effect; use labels");
  auto discovery = given.take("discovery");
  auto ports = discovery.take("ports");
  found.require(is_blank(discovery)
                  && (ports.is_null() || ports.is<json_array>()),
                place + "/discovery", "must have only an array of ports");
  for (const auto& member : given.members())
    found.warn(place + "/" + member.first, "unknown key, ignored");
  return to_json_array(ports.items(), [](json_value port) {
    return with_key_renamed(std::move(port), "number", "containerPort");
  });
}

json_value with_lower_protocol(json_value port) {
  if (port["protocol"].is<std::string>())
    port.set("protocol", ascii_lower(port["protocol"].text()));
  return port;
}

json_value port_of_mapping(json_value mapping, bool is_named) {
  if (mapping.is_null())
    return mapping;
  mapping.set("port", mapping.take("servicePort"));
  if (mapping["containerPort"].is_null())
    mapping.set("containerPort", 0);
  if (mapping["hostPort"].is_null() && !is_named)
    mapping.set("hostPort", 0);
  return with_lower_protocol(std::move(mapping));
}

void normalize_ports(json_value& app, json_value mappings,
                     const std::string& path, findings& found) {
  auto place = path + "/container/portMappings";
  auto is_named = first_mode(app) == named_mode;
  auto given = app["portDefinitions"];
  if (!is_named && first_mode(app) != bridge_mode) {
    if (!is_blank(mappings) && first_mode(app) == "host")
      found.warn(place, "has no effect without the network container/bridge");
    for (const auto& port : given.items())
      found.require(
        port["hostPort"].is_null() && port["containerPort"].is_null(),
        path + "/portDefinitions",
        "hostPort and containerPort belong in container.portMappings");
    if (given.is<json_array>())
      app.set("portDefinitions",
              to_json_array(given.items(), with_lower_protocol));
    return;
  }
  if (is_named && mappings.is_null() && given.is<json_array>())
    mappings = to_json_array(given.items(), [](json_value port) {
      return with_key_renamed(std::move(port), "port", "servicePort");
    });
  if (mappings.is_null())
    mappings = json_array(1, json_object{{"name", "default"}});
  found.require(mappings.is<json_array>(), place, "must be an array");
  json_array ports;
  for (const auto& mapping : mappings.items()) {
    if (!mapping["port"].is_null())
      found.warn(item_path(place, ports.size()) + "/port",
                 "has no effect; set containerPort, hostPort or servicePort");
    ports.push_back(port_of_mapping(mapping, is_named));
  }
  const std::string ignored = is_named
                                ? "has no effect on a named network; "
                                : "has no effect on the bridge network; ";
  // A GET result repeats the service ports.
  auto number = [](const json_value& port) {
    return number_in(port["port"]).value_or(0);
  };
  if (!given.items().empty()
      && !std::ranges::equal(given.items(), ports, {}, number, number))
    found.warn(path + "/portDefinitions",
               ignored + "container.portMappings counts");
  if (flag_in(app.take("requirePorts")) == true)
    found.warn(path + "/requirePorts", ignored + "set hostPort");
  app.set("portDefinitions", std::move(ports));
}

void validate_network_names(const App& app, const std::string& place,
                            findings& found) {
  std::set<std::string> names;
  for (const auto& network : app.networks()) {
    if (auto bad = check_network_name(network.name());
        bad && !network.name().empty())
      found.require(false, place, text_of(bad));
    found.require(names.insert(network.name()).second, place,
                  "must have different names");
  }
  found.require(names.size() <= size_t{networks_limit}, place,
                "has more than " + std::to_string(networks_limit) + " items");
  for (const auto& port : app.port_definitions()) {
    for (const auto& name : port.network_names())
      found.require(names.contains(name) || names.contains(""), place,
                    "lacks " + quoted_excerpt(name)
                      + ", which a port has in networkNames");
    if (port.has_host_port() && app.has_allow())
      found.warn(place, "a hostPort is open to clients that allow leaves out");
    found.require(!port.has_host_port() || names.size() == 1
                    || port.network_names_size() == 1,
                  place,
                  "has several items, so a port with a hostPort needs one of "
                  "them in networkNames");
  }
}

} // namespace

void validate_network_forms(const json_value& app, const std::string& path,
                            findings& found) {
  auto old_form = ascii_lower(app["container"]["docker"]["network"].text());
  const auto& name = app["ipAddress"]["networkName"].text();
  for (const auto& network : app["networks"].items()) {
    found.require(old_form.empty()
                    || mode_of(network) == mode_of_docker(old_form),
                  path + "/container/docker/network", "contradicts networks");
    found.require(is_blank(app["ipAddress"])
                    || (mode_of(network) == named_mode
                        && (name.empty() || name == network["name"].text())),
                  path + "/ipAddress", "contradicts networks");
  }
}

void normalize_app_network(json_value& app, json_value& container,
                           const std::string& path, findings& found) {
  auto place = path + "/ipAddress";
  auto asks_for_address = app["ipAddress"].is<json_object>();
  auto discovered = upgrade_ip_address(app, place, found);
  upgrade_docker_network(app, container, path + "/container/docker", found);
  normalize_networks(app, path, found);
  auto mappings = container.take("portMappings");
  if (asks_for_address && first_mode(app) != named_mode)
    found.warn(place, "has no effect on the network " + first_mode(app));
  else if (!discovered.empty() && !is_blank(mappings))
    found.warn(place + "/discovery", "is ignored; the port mappings count");
  else if (!discovered.empty())
    mappings = std::move(discovered);
  normalize_ports(app, std::move(mappings), path, found);
}

void normalize_networks(json_value& holder, const std::string& path,
                        findings& found) {
  auto networks = holder.take("networks");
  if (auto* list = networks.mutable_items()) {
    for (auto& network : *list) {
      if (network.is_null())
        continue;
      if (network.text() == network::cluster_network_name)
        found.reject(path + "/networks",
                     "must list objects; write network: cluster");
      network.set("mode", mode_of(network));
      if (auto name = network["name"].text();
          mode_of(network) == named_mode
          && (name == "bridge" || name == "mesos-bridge")) {
        network.set("mode", bridge_mode).take("name");
        found.warn(path + "/networks", name + " is read as container/bridge");
      }
    }
  }
  holder.set("networks", std::move(networks));
  normalize_cluster_keys(holder, path, found);
}

void validate_networks(const App& app, const std::string& path,
                       findings& found) {
  auto place = path + "/networks";
  found.require(
    !is_on_cluster_network(app)
      || (has_named_network(app) && app.networks(0).name() == app.network()),
    path + "/network", "contradicts ipAddress or container.docker.network");
  found.require(
    !app.internal() || (is_on_cluster_network(app) && app.networks_size() == 1),
    path + "/internal", "needs network: cluster, and no other network");
  for (const auto& network : app.networks()) {
    const auto& mode = network.mode();
    found.require(mode == "host" || mode == bridge_mode || mode == named_mode,
                  place, "mode must be host, container or container/bridge");
    found.require(mode == app.networks(0).mode(), place,
                  "must all have one mode");
    if (mode == "host" && !network.name().empty())
      found.warn(place, "the host network has no name");
  }
  if (!has_named_network(app)) {
    for (const auto& port : app.port_definitions())
      if (!port.network_names().empty())
        found.warn(place, "has no named network, so networkNames is ignored");
    return;
  }
  validate_network_names(app, place, found);
  found.require(!app.has_tenant(), place,
                "a tenant's scheduler cannot join a named network");
  // Each instance would wait for the others to start.
  for (const auto& [name, list] : app.addresses())
    found.require(!app.numbered() || list.app() != app.id() || !list.required(),
                  (path + "/addresses/").append(name),
                  "an instance on a named network has no address before it "
                  "starts; use DNS names, or set required to false");
}

} // namespace agora::service
