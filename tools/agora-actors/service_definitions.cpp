// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/words.hpp"
#include "runtime/contract/actor_members.hpp"
#include "tools/agora-actors/service.hpp"

#include <algorithm>

namespace agora::actors_operator {

namespace {

namespace contract = actor_members;

/// "shard-0.bank" for /bank/shard-0.
std::string name_on_network(const std::string& app) {
  auto parts = split_words(app, "/");
  std::ranges::reverse(parts);
  return join_words(parts, ".");
}

/// On the cluster network, a member's name outlasts it.
std::string layout_by_names(const service& actors) {
  auto line = [&](const char* kind, uint32_t shard, uint16_t port) {
    std::vector<std::string> addresses(actors.members());
    for (size_t number = 0; number < addresses.size(); ++number)
      addresses[number] = std::to_string(number) + '.'
                          + name_on_network(actors.app_id(shard)) + ':'
                          + std::to_string(port);
    return kind + join_words(addresses, ",") + '\n';
  };
  auto layout = line("http ", 0, contract::http_port);
  for (uint32_t shard = 0; shard < actors.shards(); ++shard)
    layout += line("shard ", shard, contract::peer_port);
  return layout;
}

/// Elsewhere, the service framework fills in the host ports. During the
/// founding, shards that named each other would wait for each other.
void add_layout_by_ports(const service& actors, uint32_t own, json_value& app) {
  json_value addresses;
  auto line = [&](const char* kind, uint32_t shard, const char* port) {
    if (actors.logs.empty() && shard != own)
      return std::string{kind} + '\n';
    auto name = "MEMBERS_" + std::to_string(addresses.members().size());
    addresses.set(name,
                  json_object{{"app", actors.app_id(shard)}, {"port", port}});
    return std::string{kind} + " {{" + name + "}}\n";
  };
  auto layout = line("http", 0, "http");
  for (uint32_t shard = 0; shard < actors.shards(); ++shard)
    layout += line("shard", shard, "peer");
  json_array ports;
  for (const auto* name : {"peer", "http", "status"})
    ports.emplace_back(json_object{{"name", name}});
  app.set("portDefinitions", ports)
    .set("addresses", addresses)
    .set("files", json_array(1, json_object{{"path", contract::layout_file},
                                            {"template", layout}}));
}

/// What the app and the job both have.
json_value task_of(const service& actors, const json_value& program,
                   json_array words, json_value env) {
  json_value task
    = json_object{{"network", actors.is_secure ? "cluster" : "host"}};
  if (actors.is_secure)
    env.set(contract::layout_variable, layout_by_names(actors))
      .set(contract::key_variable,
           json_object{{"secret", actors.secret("member-key")}});
  if (!program["user"].is_null())
    task.set("user", program["user"]);
  task.set("env", std::move(env));
  if (program["image"].is_null()) {
    words.insert(words.begin(), program["path"]);
    return task.set("args", std::move(words));
  }
  const json_object entrypoint{{"key", "entrypoint"},
                               {"value", program["path"]}};
  const json_object docker{{"parameters", json_array(1, entrypoint)}};
  return task.set("image", program["image"])
    .set("container", json_object{{"docker", docker}})
    .set("args", std::move(words));
}

} // namespace

json_value service::app(uint32_t shard) const {
  json_value env
    = json_object{{contract::shard_variable, std::to_string(shard)},
                  {contract::size_variable, to_json(wanted["size"])}};
  if (!logs.empty())
    env.set(contract::logs_variable, join_words(logs, ","));
  // A member without a majority is not ready, but killing it would not help.
  json_value check
    = json_object{{"protocol", "HTTP"},   {"path", "/ready"},
                  {"intervalSeconds", 1}, {"timeoutSeconds", 3},
                  {"unhealthyAfter", 4},  {"maxConsecutiveFailures", 0}};
  if (is_secure) {
    env.set(contract::name_variable, name_on_network(app_id(shard)))
      .set(contract::token_variable, json_object{{"secret", secret("token")}});
    check.set("port", contract::status_port);
  } else {
    check.set("portIndex", 2);
  }
  auto definition
    = task_of(*this, program, json_array(1, "serve"), std::move(env));
  // The agents of `agorad local`, which has no security, share their hostname.
  if (is_secure)
    definition.set("constraints",
                   json_array(1, json_array{"hostname", "UNIQUE"}));
  else
    add_layout_by_ports(*this, shard, definition);
  return definition.set("id", app_id(shard))
    .set("numbered", true)
    .set("instances", members())
    .set("cpus", wanted["cpus"])
    .set("mem", wanted["mem"])
    .set("volumes", json_object{{contract::volume_path, wanted["size"]}})
    .set("healthChecks", json_array(1, check))
    .set("taskKillGracePeriodSeconds", 15);
}

json_value
service::check_job(const std::vector<durable::owned_report>& apps) const {
  // Each other value makes the job run once more.
  json_value env = json_object{{"RELEASE", std::to_string(release)}};
  json_array words(1, "check");
  for (size_t shard = 0; shard < apps.size(); ++shard)
    if (!is_down(apps[shard]))
      words.emplace_back(std::to_string(shard));
  std::string layout;
  for (const auto& app : apps) {
    layout += "\nshard ";
    for (const auto& member : app.instances)
      if (!member.ports.empty())
        layout += member.host + ':' + std::to_string(member.ports[0]) + ',';
  }
  env.set(contract::layout_variable, layout);
  // It needs the members' secret, and their role is not that of jobs.
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing sets a variable.
  const auto* tenant = std::getenv("MARATHON_APP_TENANT");
  return task_of(*this, candidate, std::move(words), std::move(env))
    .set("id", check_id())
    .set("role", tenant != nullptr && *tenant != '\0' ? tenant : "services")
    .set("once", true)
    .set("cpus", 0.1)
    .set("mem", 128);
}

} // namespace agora::actors_operator
