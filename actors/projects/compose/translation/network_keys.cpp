// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/drafts.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::compose::translator {

namespace {

/// Moves a port that Agora's nodes hold far from the assigned service ports.
constexpr uint32_t taken_port_offset = 20'000;

std::set<std::string> names_of(const service_draft& service) {
  std::set<std::string> names{service.name, service["container_name"].text(),
                              service["hostname"].text()};
  for (const auto& network : service["networks"].members())
    for (const auto& alias : network.second["aliases"].items())
      names.insert(alias.text());
  const auto& linked = service.project.index.link_names[service.name];
  names.insert(linked.begin(), linked.end());
  names.erase("");
  return names;
}

/// An app's name leads to its ready instances. So a check that uses it would
/// never pass, and no server could bind it, unless /etc/hosts has it.
void add_own_names(service_draft& service, std::string hostname) {
  for (const auto& name : names_of(service)) {
    auto is_in = [&](const char* path) {
      auto words = split_words(to_json(service[path]), " \"'\\/:@=,;");
      return std::ranges::count(words, name) > 0;
    };
    auto is_checked = is_in("healthcheck.test");
    if (hostname.empty()
        && (is_checked || is_in("environment") || is_in("command")))
      service.pass("", "hostname", hostname = name);
    else if (is_checked && name != hostname)
      service.pass("", "add-host", name + "=127.0.0.1");
    if (!service.id.ends_with("/" + name))
      service.append("aliases", name);
  }
}

json_array admitted_by(const service_draft& service) {
  const auto& project = service.project;
  std::set<std::string> peers;
  for (const auto& network : service["networks"].members())
    if (project["networks"][network.first]["external"].is_true())
      return json_array(1, "/");
  for (const auto& network : service["networks"].members()) {
    const auto& members = project.index.members.at(network.first);
    if (members.size() == project.index.services.size())
      return json_array(1, project.out.group);
    for (const auto& name : members)
      peers.insert(project.id_of_service(name));
  }
  return peers.size() == project["services"].members().size()
           ? json_array(1, project.out.group)
           : to_json_array(peers);
}

bool has_only_internal_networks(const service_draft& service) {
  const auto& joined = service["networks"].members();
  return !joined.empty()
         && std::ranges::all_of(joined, [&](const auto& network) {
              return service.project["networks"][network.first]["internal"]
                .is_true();
            });
}

uint32_t published_of(const json_value& port) {
  return leading_number<uint32_t>(port["published"].text());
}

bool is_taken(const translation_options& options, uint32_t number) {
  const std::set<uint32_t> taken{
    options.api_port, options.http_port, 53, 443, 5050, 5051, 7050, 7051, 8090};
  return number != 0 && taken.contains(number);
}

/// A balancer must not take the port of a node that restarts, nor stand in for
/// the machine's resolver.
bool is_free_on_loopback(const translation_options& options, uint32_t number) {
  if (!is_taken(options, number))
    return true;
  if (number == options.http_port || number == 53)
    return false;
  return options.is_on_loopback
           ? number != options.api_port && (number == 443 || number == 8090)
           : number != 443;
}

/// Projects from before Docker's rules keep their definitions.
bool may_use_loopback(const translation_options& options,
                      const json_value& port) {
  return options.docker_rules && options.tenant.empty()
         && port["protocol"].text() == "tcp" && published_of(port) != 0;
}

/// With TCP, an upgrade has to cut the connections that clients keep open.
bool speaks_http(const json_value& port) {
  const auto& protocol = port["app_protocol"].text();
  return protocol == "http"
         || (protocol.empty() && port["target"].number() == 80);
}

/// @returns the number at which the port is published instead.
uint32_t move_port(service_draft& service, const std::string& path,
                   uint32_t number, const std::string& addition = {}) {
  service.differs(path,
                  "Agora uses port " + std::to_string(number)
                    + ", so it is published on "
                    + std::to_string(number + taken_port_offset) + addition,
                  "choose another, or use x-agora.domains");
  return number + taken_port_offset;
}

void serve_on_loopback(service_draft& service, const std::string& path,
                       const json_value& port, size_t index) {
  const auto& options = service.project.options;
  auto label = "labels.HAPROXY_" + std::to_string(index);
  auto number = published_of(port);
  service.project.out.needs_balancer = true;
  if (!is_free_on_loopback(options, number))
    number = move_port(service, path, number);
  if (!options.is_on_loopback)
    service.differs(path, "it is on the loopback of the cluster's servers",
                    "use `agora forward` on other machines");
  service.put(label + "_LOOPBACK", std::to_string(number));
  if (index == 0 && !service["x-agora.domains"].is_null())
    return;
  // Any label would also open its service port to the cluster.
  service.put(label + "_PORT", "0");
  if (speaks_http(port))
    service.put(label + "_MODE", "http");
}

/// Has the balancers serve `mapping`, which is the app's port `index`.
void balance_port(service_draft& service, const std::string& path,
                  const json_value& port, size_t index, json_value& mapping) {
  auto& project = service.project;
  const auto& options = project.options;
  auto label = "labels.HAPROXY_" + std::to_string(index);
  auto number = published_of(port);
  project.out.needs_balancer = true;
  auto is_udp = port["protocol"].text() == "udp";
  if (number == options.http_port && index == 0 && !is_udp
      && options.tenant.empty()) {
    if (service["x-agora.domains"].is_null())
      project.out.objects.push_back(
        {"rule", service.id, json_object{{"acl", catch_all_acl}}});
    return;
  }
  service.put(label + "_ENABLED", "true");
  if (is_udp)
    service.put(label + "_MODE", "udp");
  else if (speaks_http(port))
    service.put(label + "_MODE", "http");
  if (number != 0 && !options.tenant.empty())
    return service.differs(path, "it gets one of the tenant's service ports",
                           "`agora endpoints` shows which");
  if (is_taken(options, number)) {
    std::string addition;
    if (may_use_loopback(options, port)
        && is_free_on_loopback(options, number)) {
      service.put(label + "_LOOPBACK", std::to_string(number));
      addition = ", and on " + std::to_string(number) + " only at 127.0.0.1";
    }
    number = move_port(service, path, number, addition);
  }
  // A service port is one number, for TCP and UDP alike.
  if (!is_udp)
    mapping.set("servicePort", number);
  else if (number != 0)
    service.put(label + "_PORT", std::to_string(number));
}

void publish_port(service_draft& service, const std::string& path,
                  const json_value& port, size_t index, json_value& mapping) {
  const auto& address = port["host_ip"].text();
  auto number = published_of(port);
  if (address == "127.0.0.1"
      && may_use_loopback(service.project.options, port)) {
    serve_on_loopback(service, path, port, index);
  } else if (address.starts_with("127.") || address == "::1") {
    service.differs(path, "a port on loopback is not published",
                    "use `agora forward`, or remove the address");
  } else if (!address.empty() && address != "0.0.0.0" && address != "::") {
    service.refuse(path, "balancers cannot keep a port to one address",
                   "remove the address to publish it on all of them");
  } else if (port["mode"].text() == "host") {
    mapping.set("hostPort", number);
    service.stop_first();
    service.differs(path, "it needs an agent that offers this port",
                    "see the agents' --resources");
  } else if (auto is_udp = port["protocol"].text() == "udp";
             !is_udp && port["protocol"].text() != "tcp") {
    service.refuse(path, "balancers serve only TCP and UDP",
                   "remove the port, or give it mode: host");
  } else if (number == 0
             || service.project.claim("port " + std::to_string(number)
                                        + (is_udp ? "/udp" : ""),
                                      service.name, service.path_of(path))) {
    balance_port(service, path, port, index, mapping);
  }
}

json_array port_mappings(service_draft& service) {
  constexpr size_t ports_limit = 1000;
  const auto& ports = service["ports"].items();
  json_array mappings;
  if (ports.size() > ports_limit) {
    service.refuse("ports", "there are over 1000", "use network_mode: host");
    return mappings;
  }
  // Host names and rules lead to an app's first port.
  auto first = service["x-agora.port"];
  if (first.is_null() && ports.empty() && !service["expose"].items().empty())
    first = leading_number<uint32_t>(service["expose"].items()[0].text());
  auto leading = std::ranges::find_if(ports, [&](const json_value& port) {
    return first.is_null()
             ? published_of(port) == service.project.options.http_port
             : scalar_text(first) == scalar_text(port["target"]);
  });
  if (leading == ports.end() && !first.is_null())
    mappings.emplace_back(json_object{{"containerPort", first}});
  for (size_t i = 0; i < ports.size(); ++i) {
    auto at = (i + (leading - ports.begin())) % ports.size();
    json_value mapping = json_object{{"containerPort", ports[at]["target"]},
                                     {"protocol", ports[at]["protocol"]}};
    publish_port(service, "ports." + std::to_string(at), ports[at],
                 mappings.size(), mapping);
    mappings.push_back(std::move(mapping));
  }
  return mappings;
}

void add_ports(service_draft& service) {
  auto mappings = port_mappings(service);
  auto has_domains = !service["x-agora.domains"].is_null();
  service.project.out.needs_balancer |= has_domains;
  if (has_domains && mappings.empty())
    service.refuse("x-agora.domains", "there is no port", "add x-agora.port");
  // Without this, an upgrade stops the old server before the new one listens.
  // Of several ports, any may be unused.
  std::set<std::string> targets;
  for (const auto& one : mappings)
    targets.insert(to_json(one["containerPort"]) + one["protocol"].text());
  if (targets.size() == 1 && service["healthcheck"].is_null()
      && (has_domains || mappings[0]["protocol"].text() == "tcp"))
    service.append("healthChecks", json_object{{"protocol", "TCP"},
                                               {"intervalSeconds", 30},
                                               {"maxConsecutiveFailures", 0}});
  service.put("container.portMappings", std::move(mappings));
}

} // namespace

void add_network(service_draft& service) {
  const auto& hostname = service["hostname"].text();
  if (!hostname.empty())
    service.pass("hostname", "hostname", hostname);
  const auto& mode = service["network_mode"].text();
  if (mode == "host" || mode == "none") {
    service.put("portDefinitions", json_array{});
    if (mode == "host")
      service.put("network", mode);
    return mode == "host" ? service.stop_first()
                          : service.pass("network_mode", "network", mode);
  }
  service.put("network", "cluster");
  if (has_only_internal_networks(service))
    service.put("internal", true);
  if (!service.is_job) {
    service.put("allow", admitted_by(service));
    add_own_names(service, hostname);
    add_ports(service);
  } else if (!service["ports"].is_null()) {
    service.differs("ports", "a job publishes none", "serve them from an app");
  }
}

} // namespace agora::compose::translator
