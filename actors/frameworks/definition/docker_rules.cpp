// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/docker_rules.hpp"

#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/sent_files.hpp"

#include <algorithm>

namespace agora::service {

namespace {

bool stays_below(const std::string& path) {
  return !path.empty() && !path.starts_with('/')
         && ("/" + path + "/").find("/../") == std::string::npos;
}

/// Each word of what the definition runs, with a blank before and after it.
std::string words_of_commands(const App& app) {
  auto text = " " + app.cmd() + " ";
  auto add = [&](const std::string& first, const auto& more) {
    text += first + " ";
    for (const auto& word : more)
      text += word + " ";
  };
  add({}, app.args());
  for (const auto& step : app.init())
    add(step.cmd(), step.args());
  for (const auto& check : app.health_checks())
    add(check.command().value(), check.command().argv());
  add(app.check().exec().command().shell(),
      app.check().exec().command().argv());
  add(app.backup().command(), std::vector{app.backup().restore()});
  for (const auto& variable : app.env())
    text += variable.second + " ";
  for (auto& c : text)
    c = is_token({&c, 1}, "_", 1) ? c : ' ';
  return text;
}

} // namespace

void normalize_docker_rules(json_value& definition) {
  auto rules = definition.take("dockerRules");
  auto flag = flag_in(rules);
  if (rules.is_null() || flag == false)
    return;
  definition.set("dockerRules", flag ? json_object{} : std::move(rules));
  if (definition["dockerDefaults"].is_null())
    definition.set("dockerDefaults", true);
}

void write_docker_rules(const App& app, json_value& definition) {
  if (app.has_docker_rules() && is_blank(definition["dockerRules"]))
    definition.set("dockerRules", true);
}

bool has_restart_policy(const App& app) {
  const auto& rules = app.docker_rules();
  return rules.has_max_restarts()
         || (rules.has_restart() && rules.restart() != "always");
}

void validate_docker_rules(const App& app, const std::string& path,
                           findings& found) {
  constexpr int started_apps_limit = 1000;
  const auto mounts = path + "/container/volumes";
  for (const auto& one : app.container().host_volumes())
    if (one.has_sub_path() || one.has_no_copy() || one.has_copy()) {
      found.require(app.has_docker_rules() && one.has_shared()
                      && one.container_path().starts_with('/'),
                    mounts,
                    "subPath, noCopy and copy need dockerRules, shared and an "
                    "absolute containerPath");
      found.require((!one.has_sub_path() || stays_below(one.sub_path()))
                      && (!one.has_copy() || stays_below(one.copy())),
                    mounts, "subPath and copy must be relative, without ..");
    }
  if (!app.has_docker_rules())
    return;
  const auto& rules = app.docker_rules();
  const auto place = path + "/dockerRules";
  found.require(has_image(app) && app.docker_defaults() && !app.has_executor(),
                place, "needs an image and dockerDefaults, and no executor");
  found.require(!rules.has_restart() || rules.restart() == "always"
                  || rules.restart() == "on-failure" || rules.restart() == "no",
                place + "/restart", "must be always, on-failure or no");
  found.require(
    !has_restart_policy(app)
      || !(app.numbered() || app.daemon() || app.has_autoscale()
           || app.has_failover() || !app.container().volumes().empty()),
    place,
    "a numbered, daemon, resident or autoscaled app and a framework "
    "are always restarted");
  found.require(rules.after_start_size() <= started_apps_limit
                  && std::ranges::all_of(rules.after_start(),
                                         [](const auto& id) {
                                           return id != "/"
                                                  && resolve_id(id) == id;
                                         }),
                place + "/afterStart",
                "must list up to 1000 whole ids of apps, such as /shop/db");
}

v1::DockerRules container_rules(const App& app) {
  v1::DockerRules rules;
  for (const auto& mount : app.container().host_volumes()) {
    if (mount.no_copy())
      rules.add_no_copy_paths(mount.container_path());
    if (mount.has_copy())
      rules.add_watched_paths(shared_link_of(app, mount.shared()).path);
  }
  return rules;
}

void name_withdrawn_uploads(const App& app, task_variables& env) {
  const auto& labels = app.labels();
  json_array orders;
  for (const auto& mount : app.container().host_volumes())
    if (auto sent = labels.find(sent_files::sent_label + mount.shared()),
        withdrawn = labels.find(sent_files::withdrawn_label + mount.shared());
        mount.has_copy() && sent != labels.end() && withdrawn != labels.end())
      orders.emplace_back(
        json_object{{"volume", shared_link_of(app, mount.shared()).path},
                    {"copy", mount.copy()},
                    {"subPath", mount.sub_path()},
                    {"sent", sent->second},
                    {"withdrawn", withdrawn->second}});
  if (!orders.empty())
    env[sent_files::variable] = to_json(std::move(orders));
}

bool has_withdrawn_uploads(const App& app) {
  task_variables env;
  name_withdrawn_uploads(app, env);
  return !env.empty();
}

void keep_named_variables(const App& app, task_variables& env,
                          v1::DockerRules& rules) {
  auto words = words_of_commands(app);
  // Nothing else tells a program the port that Agora has chosen for it.
  auto needs_ports
    = std::ranges::any_of(app.port_definitions(), [&](const auto& port) {
        return !has_own_network(app) || port.container_port() == 0;
      });
  std::erase_if(env, [&](const auto& variable) {
    const auto& name = variable.first;
    auto stem = name.substr(0, name.find_first_of("_0123456789"));
    auto is_port
      = !app.port_definitions().empty() && (stem == "PORT" || stem == "PORTS");
    if ((name != "HOST" && !is_port) || app.env().contains(name)
        || app.secret_env().contains(name) || app.addresses().contains(name))
      return false;
    auto is_named = (is_port && needs_ports)
                    || words.find(" " + name + " ") != std::string::npos;
    if (is_named)
      rules.add_fallback_variables(name);
    return !is_named;
  });
}

} // namespace agora::service
