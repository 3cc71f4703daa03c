// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/task_validator.hpp"

#include "actors/frameworks/definition/constraint_codec.hpp"
#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/definition/docker_rules.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "runtime/base/words.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/validation/demand_limits.hpp"

#include <algorithm>
#include <set>

namespace agora::service {

namespace {

constexpr int constraints_limit = 32;
constexpr int ports_limit = 1000;

void validate_ports(const App& app, const std::string& path, findings& found) {
  std::set<std::string> names;
  std::set<std::pair<uint32_t, std::string>> numbers;
  // Mappings may have one service port for TCP, and again for UDP.
  auto is_per_protocol = has_own_network(app) && !app.require_ports();
  std::set<std::pair<uint32_t, std::string>> host_ports;
  size_t index = 0;
  found.require(app.port_definitions_size() <= ports_limit, path,
                "has more than " + std::to_string(ports_limit) + " ports");
  for (const auto& port : app.port_definitions()) {
    auto place = item_path(path, index++);
    found.require(port.port() <= UINT16_MAX, place + "/port",
                  "must be from 0 to 65535");
    for (const auto& one :
         split_words(is_per_protocol ? port.protocol() : "any", ","))
      found.require(port.port() == 0
                      || numbers.emplace(port.port(), one).second,
                    path, "Ports must be unique.");
    found.require(port.host_port() <= UINT16_MAX
                    && port.container_port() <= UINT16_MAX,
                  place, "hostPort and containerPort must be from 0 to 65535");
    for (const auto& one : split_words(port.protocol(), ","))
      found.require(port.host_port() == 0
                      || host_ports.emplace(port.host_port(), one).second,
                    path, "Host ports must be unique for each protocol.");
    found.require(port.name().empty() || names.insert(port.name()).second, path,
                  "Port names must be unique.");
    const auto& protocol = port.protocol();
    found.require(protocol == "tcp" || protocol == "udp"
                    || protocol == "udp,tcp" || protocol == "tcp,udp",
                  place + "/protocol", "must be tcp, udp or udp,tcp");
  }
}

void validate_executor(const App& app, const std::string& path,
                       findings& found) {
  found.require(app.files().empty() && !app.has_failover() && !app.has_tenant(),
                path + "/executor",
                "cannot be combined with files, failover or tenant");
  if (app.disk() == 0 && app.has_executor_resources()
      && app.executor_resources().disk() > 0)
    found.warn(path + "/executorResources/disk",
               "limits the whole sandbox, since the app requests no disk");
}

void validate_init(const App& app, const std::string& path, findings& found) {
  found.require(app.init().empty() || !app.has_executor(), path,
                "cannot be combined with executor");
  size_t index = 0;
  for (const auto& step : app.init())
    found.require(step.args().empty()
                    ? !step.cmd().empty()
                    : step.cmd().empty() && !step.args(0).empty(),
                  item_path(path, index++), "must have either cmd or args");
}

} // namespace

void validate_placement(const App& app, const std::string& path,
                        findings& found) {
  if (found.require(
        app.constraints_size() <= constraints_limit, path + "/constraints",
        "has more than " + std::to_string(constraints_limit) + " items"))
    for (int i = 0; i < app.constraints_size(); ++i)
      validate_constraint(app.constraints(i),
                          item_path(path + "/constraints", i), found);
  validate_ports(
    app,
    path
      + (has_own_network(app) ? "/container/portMappings" : "/portDefinitions"),
    found);
}

void validate_priority(const App& app, bool is_gang, const std::string& path,
                       findings& found) {
  found.require(std::abs(app.priority()) <= priority_limit, path + "/priority",
                "must be from -1000 to 1000");
  found.require(app.priority() == 0 || app.preemptible() || is_gang,
                path + "/priority",
                "needs preemptible: true; other tasks are never preempted");
}

void validate_roles(const App& app, const std::string& path, findings& found) {
  const auto& roles = app.accepted_resource_roles();
  if (auto bad = check_role_path(app.role()))
    found.require(false, path + "/role", text_of(bad));
  auto is_offered = [&](const std::string& role) {
    return role == "*" || (!role.empty() && is_within_role(app.role(), role));
  };
  if (!roles.empty())
    found.require(std::ranges::any_of(roles, is_offered),
                  path + "/acceptedResourceRoles",
                  "must have \"*\", the app's role or a role above it; "
                  "to use these reservations, add \"role\": "
                    + to_json(roles[0]));
  for (const auto& role : roles)
    if (!is_offered(role))
      found.warn(path + "/acceptedResourceRoles",
                 "role " + app.role()
                   + " is never offered what is reserved for " + role);
}

void validate_command(const App& app, const std::string& path,
                      findings& found) {
  found.require(app.has_cmd() == app.args().empty()
                  || ((has_image(app) || app.has_executor()) && !app.has_cmd()),
                path, "must have either cmd or args");
  validate_docker_rules(app, path, found);
  validate_app_container(app, path, found);
  validate_init(app, path + "/init", found);
  found.require(!app.docker_defaults() || has_image(app),
                path + "/dockerDefaults", "needs an image");
  if (app.has_executor())
    validate_executor(app, path, found);
  found.require(app.args().empty() || !app.args(0).empty() || has_image(app),
                path + "/args(0)", "must name a program");
  found.require(app.cpus() >= 0.001, path + "/cpus", "must be at least 0.001");
  for (const auto& variable : app.env())
    found.require(!variable.first.empty()
                    && variable.first.find('=') == std::string::npos,
                  path + "/env/" + variable.first, "is not a variable's name");
  for (int i = 0; i < app.fetch_size(); ++i)
    found.require(!app.fetch(i).uri().empty(),
                  item_path(path + "/fetch", i) + "/uri", "is required");
}

} // namespace agora::service
