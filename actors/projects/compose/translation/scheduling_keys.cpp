// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/projects/compose/translation/drafts.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <cmath>

namespace agora::compose::translator {

namespace {

/// Docker reserves nothing, so requests are small enough for any project to
/// fit.
constexpr double default_cpus = 0.05;
constexpr double default_mebibytes = 64;
constexpr double default_mebibytes_under_quota = 512;

/// The larger of two keys, or 0.
double amount_of(const service_draft& draft, const char* key,
                 const std::string& resource) {
  return std::max(
    {0.0, service::number_in(draft[key]).value_or(0),
     service::number_in(draft["deploy.resources." + resource]).value_or(0)});
}

void add_cpus(service_draft& service) {
  auto limit = amount_of(service, "cpus", "limits.cpus");
  if (auto period = service["cpu_period"].number(); limit == 0)
    limit = service["cpu_quota"].number() / (period > 0 ? period : 100'000);
  auto request = service["deploy.resources.reservations.cpus"].number();
  request = request > 0 ? request : default_cpus;
  service.put("cpus", limit > 0 ? std::min(request, limit) : request);
  if (limit > 0)
    service.put("resourceLimits.cpus", limit);
}

void add_memory(service_draft& service) {
  auto limit
    = std::ceil(amount_of(service, "mem_limit", "limits.memory") / 0x1p20);
  auto request = std::ceil(
    amount_of(service, "mem_reservation", "reservations.memory") / 0x1p20);
  if (!service.project.options.has_memory_quota) {
    request = request > 0 ? request : default_mebibytes;
    service.put("mem", limit > 0 ? std::min(request, limit) : request);
    return service.put("resourceLimits.mem",
                       limit > 0 ? json_value(limit) : "unlimited");
  }
  request = std::max(request, default_mebibytes_under_quota);
  service.put("mem", limit > 0 ? limit : request);
  if (limit == 0 && service["x-agora.mem"].is_null())
    service.differs("mem_limit",
                    "under the tenant's quota, the limit is " + to_json(request)
                      + " MiB",
                    "set the key for another");
}

void add_gpus(service_draft& service, const char* path) {
  for (const auto& device : service[path].items()) {
    auto count = device["count"].number();
    service.put("gpus", std::max(count, 1.0));
    if (count < 1)
      service.differs(path, "it gets any one GPU", "set count for more");
  }
}

/// Agora's name for a field of Swarm's nodes; empty if it has none.
std::string agent_field(const std::string& field) {
  constexpr std::string_view labels = "node.labels.";
  if (field.starts_with(labels))
    return field.substr(labels.size());
  return field == "node.hostname" ? "hostname" : "";
}

void add_placement(service_draft& service) {
  auto require = [&](const std::vector<std::string>& words) {
    if (words[0].empty())
      return service.refuse("deploy.placement",
                            "agents have only node.hostname and node.labels",
                            "use x-agora.constraints");
    service.append("constraints", to_json_array(words));
  };
  const auto& placement = service["deploy.placement"];
  for (const auto& rule : placement["constraints"].items()) {
    auto words = split_words(rule.text(), "!= ");
    if (words.size() != 2)
      words.assign(2, "");
    if (rule.text().find("!=") == std::string::npos)
      require({agent_field(words[0]), "IS", words[1]});
    else
      require({agent_field(words[0]), "UNLIKE", "\\Q" + words[1] + "\\E"});
  }
  if (const auto& most = placement["max_replicas_per_node"]; !most.is_null())
    require({"hostname", "MAX_PER", to_json(most)});
  auto platform = split_words(service["platform"].text(), "/");
  if (!platform.empty() && platform[0] != "linux")
    service.refuse("platform", "agents run only Linux", "use linux/amd64");
  else if (platform.size() > 1)
    require({"@architecture", "IS",
             platform[1] == "x86_64"    ? "amd64"
             : platform[1] == "aarch64" ? "arm64"
                                        : platform[1]});
}

/// Whether a job has no other trigger.
bool runs_once(const json_value& source) {
  const auto& own = source["x-agora"];
  return own["schedule"].is_null() && own["after"].is_null()
         && service::flag_in(own["once"]) != false;
}

void add_dependencies(service_draft& service) {
  const auto& project = service.project;
  for (const auto& [name, how] : service["depends_on"].members()) {
    const auto& other = project.service(name);
    auto id = project.id_of_service(name);
    if (other.is_null())
      continue;
    // A step before the release has only one try, so it waits for health.
    if (!project.is_job(name) && project.options.docker_rules
        && how["condition"].text() == "service_started"
        && service["pre_start"].is_null())
      service.append("dockerRules.afterStart", id);
    else if (!project.is_job(name))
      service.append(service.is_job ? "afterApps" : "dependencies", id);
    else if (runs_once(other) || how["condition"].text() != "service_started")
      service.append("afterJobs", id);
  }
}

void add_restarts(service_draft& service) {
  const auto& policy = service["deploy.restart_policy"];
  const auto& mode
    = policy.is_null() ? service["restart"] : policy["condition"];
  auto words = split_words(mode.text(), ":");
  if (words.empty())
    words.emplace_back(policy.is_null() ? "no" : "any");
  if (policy["max_attempts"].number() > 0)
    words.push_back(to_json(policy["max_attempts"]));
  auto never = words[0] == "no" || words[0] == "none";
  service.put("backoffSeconds", policy["delay"]);
  if (service.is_job && !never)
    service.put("retries", words.size() > 1 ? words[1] : "unlimited");
  // Checks begin sooner than in Docker, and can pass on the temporary server of
  // a database's first start.
  else if (mode.is_null() && service.is_job
           && !(service.fields["afterApps"].is_null()
                && service.fields["dockerRules"]["afterStart"].is_null()))
    service.put("retries", 2);
  if (service.is_job
      || (!never && words[0] != "on-failure" && words.size() == 1))
    return;
  auto is_written = !policy.is_null() || !mode.is_null();
  auto is_honoured = is_written && service.project.options.docker_rules
                     && service["deploy.mode"].text() != "global";
  for (const auto* key : {"autoscale", "daemon", "numbered", "volumes"})
    is_honoured = is_honoured && service["x-agora"][key].is_null();
  if (!is_honoured)
    return service.differs(
      "restart", "it is restarted whenever it ends",
      "set restart: always, or x-agora: {once: true} to run once",
      is_written ? severity::behaviour : severity::harmless);
  if (never || words[0] == "on-failure")
    service.put("dockerRules.restart", never ? "no" : "on-failure");
  if (words.size() > 1 && words[1] != "0")
    service.put("dockerRules.maxRestarts", words[1]);
}

void add_instances(service_draft& service) {
  auto count = service.replicas();
  // An app without `instances` would keep a scale by hand.
  auto is_named
    = !service["deploy.replicas"].is_null() || !service["scale"].is_null();
  if (service.is_job && count == 0)
    service.put("suspended", true);
  else if (count != 1 || (is_named && !service.is_job))
    service.put(service.is_job ? "array" : "instances", count);
  if (service.is_job) {
    // A migration on an agent that is cut off may still reach its database.
    if (runs_once(service.source))
      service.put("atMostOnce", true);
    return service.put("once", runs_once(service.source));
  }
  if (service["deploy.mode"].text() == "global")
    service.put("daemon", true);
  const auto& order = service["deploy.update_config.order"].text();
  if (order == "stop-first")
    service.stop_first(count > 1 ? std::floor(100 - 100 / count) / 100 : 0);
  else if (order == "start-first")
    service.put("upgradeStrategy", json_object{{"minimumHealthCapacity", 1},
                                               {"maximumOverCapacity", 1}});
}

} // namespace

void add_scheduling(service_draft& service) {
  add_instances(service);
  add_cpus(service);
  add_memory(service);
  add_gpus(service, "gpus");
  add_gpus(service, "deploy.resources.reservations.devices");
  add_placement(service);
  add_dependencies(service);
  add_restarts(service);
}

} // namespace agora::compose::translator
