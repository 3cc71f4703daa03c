// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/serving/app_processes.hpp"

#include <algorithm>

namespace agora::simulation {

using namespace std::chrono_literals;

void app_processes::add_version(served_app& version) {
  version.revision = versions_.size();
  // So some upgrades move an app between the networks.
  if (leases)
    version.network = sim_.random().chance(0.8) ? address_leases::network : "";
  versions_.push_back(version);
}

simulated_agent& app_processes::agent_named(const std::string& name) {
  return **std::ranges::find(cluster_.agents(), name, &simulated_agent::name);
}

task_behavior app_processes::behavior_of(const launch_spec& process,
                                         const std::string& machine) {
  std::map<std::string, std::string> given{process.environment.begin(),
                                           process.environment.end()};
  auto run = sim_.random().chance(0.5) ? task_behavior::resists()
                                       : task_behavior::hangs();
  run.task = given.at("AGORA_TASK_ID");
  auto address = leases && given.contains("MARATHON_APP_LABEL_NETWORK")
                   ? leases->lease(run.task, agent_named(machine))
                   : "";
  if (process.command == "sidecar")
    return run;
  if (process.command.ends_with("\ncheck")) {
    auto checked = std::ranges::find(all_, run.task, &app_process::task);
    auto passes = checked != all_.end() && listens(*checked)
                  && checked->version.quality != version_quality::sick;
    run = task_behavior::ends_after(5ms, passes ? 0 : 1);
    run.task = process.task_key;
    return run;
  }
  auto version = versions_.at(std::stoul(process.command));
  if (version.kind != app_kind::pod)
    version.mem = std::stoi(given.at("MARATHON_APP_RESOURCE_MEM"));
  auto port = [&](const std::string& name) {
    return static_cast<uint16_t>(std::stoul(given.at(
      (version.kind == app_kind::pod ? "ENDPOINT_" : "PORT_") + name)));
  };
  // A host takes some milliseconds to start a process.
  std::erase_if(all_, [&](const app_process& one) {
    return sim_.now() > one.launched_at + 1s && !one.runs();
  });
  all_.push_back({run.task, version, &agent_named(machine), port("HTTP"),
                  port("ADMIN"), given["AGORA_INSTANCE"], sim_.now(), address});
  sim_.say("launch task=" + run.task + " revision=" + process.command
           + " at=" + machine + ":" + std::to_string(port("HTTP")));
  check_exclusive(all_.back());
  if (version.quality == version_quality::crashes) {
    run.lasts = std::chrono::milliseconds{sim_.random().between(10, 2'000)};
    run.exit_code = 1;
  }
  return run;
}

void app_processes::check_exclusive(const app_process& added) {
  auto kind = added.version.kind;
  for (const auto& other : all_) {
    // A resident instance keeps its agent and its ports with its volume.
    auto is_rival
      = kind == app_kind::single
        || (kind == app_kind::numbered && other.number == added.number)
        || (kind == app_kind::daemon && other.agent == added.agent)
        || (kind == app_kind::resident && other.agent == added.agent
            && other.port == added.port && added.address.empty());
    if (other.version.kind == kind && is_rival && other.runs())
      sim_.violated("at most one: " + added.task + " starts while " + other.task
                    + " runs");
  }
}

bool app_processes::listens(const app_process& process) const {
  return process.version.quality != version_quality::crashes
         && process.version.quality != version_quality::deaf
         && sim_.now() >= process.launched_at + process.version.warm_up
         && process.runs();
}

port_answer app_processes::connect_to_task(const std::string& address,
                                           uint16_t port) {
  for (auto& one : all_) {
    if (one.address != address || !one.runs())
      continue;
    if (frozen.contains(one.agent->name))
      return {probe_outcome::hung};
    if (listens(one) && (one.port == port || one.admin_port == port))
      return {probe_outcome::answered, &one};
    return {};
  }
  return {probe_outcome::no_connection};
}

port_answer app_processes::connect(const std::string& host, uint16_t port) {
  if (host.starts_with("10."))
    return connect_to_task(host, port);
  const auto& agent = agent_named(host);
  if (agent.off)
    return {probe_outcome::no_connection};
  if (frozen.contains(host))
    return {probe_outcome::hung};
  if (port == agent_http_port && cluster_.runs(agent))
    return {sim_.stopped(agent.process) ? probe_outcome::hung
                                        : probe_outcome::answered};
  for (auto& one : all_)
    if (one.agent == &agent && one.address.empty()
        && (one.port == port || one.admin_port == port) && listens(one))
      return {probe_outcome::answered, &one};
  return {};
}

std::vector<app_process*> app_processes::running(app_kind app) {
  std::vector<app_process*> found;
  for (auto& one : all_)
    if (one.version.kind == app && !frozen.contains(one.agent->name)
        && one.runs())
      found.push_back(&one);
  return found;
}

} // namespace agora::simulation
