// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/before_run.hpp"

#include "actors/testing/tool_client.hpp"
#include "runtime/base/words.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "tests/simulation/fault_injector.hpp"
#include "tests/simulation/services/await.hpp"
#include "tests/simulation/services/simulated_service.hpp"

#include <algorithm>
#include <array>

namespace agora::simulation {

namespace {

using namespace std::chrono_literals;

constexpr auto app_with_volume = "/db";
constexpr std::array migrating_apps{app_with_volume, "/web"};

/// Plays the commands "serve", "migrate" and "fail", each followed by an app
/// and a release. It judges only by what runs on the machines.
struct migration_checker {
  struct process {
    std::string verb;
    std::string app;
    std::string release;
  };

  world& sim;
  tested_cluster* cluster = nullptr;
  random_source random = sim.random().fork();
  /// By task.
  std::map<std::string, process> processes = {};
  /// By release: the task that was launched for its `before`.
  std::map<std::string, std::string> migrations = {};
  std::set<std::string> migrated = {};
  std::set<std::string> writers = {};

  /// The releases of which an instance, or else a `before`, runs.
  std::set<std::string> running(const std::string& app, bool serves) const {
    std::set<std::string> releases;
    for (const auto& [task, one] : processes)
      if (one.app == app && (one.verb == "serve") == serves)
        for (const auto& agent : cluster->agents())
          if (agent->host->runs_task(task))
            releases.insert(one.release);
    return releases;
  }

  void check_instance(const process& one) {
    if (!migrated.contains(one.release))
      sim.violated("release " + one.release + " starts without its `before`");
    if (one.app != app_with_volume)
      return;
    writers.insert(one.release);
    for (const auto& other : running(one.app, true))
      if (other != one.release)
        sim.violated("two versions write the volume, one is " + other);
  }

  void begin_migration(const std::string& task, const process& one) {
    if (migrations.emplace(one.release, task).first->second != task)
      sim.violated("the `before` of release " + one.release + " runs twice");
    if (!running(one.app, false).empty())
      sim.violated("the `before` of " + one.app + " runs beside itself");
    sim.after(
      random.between(20ms, random.chance(0.3) ? 20s : 2s), [this, task, one] {
        auto code = one.verb == "fail" ? 1 : 0;
        for (const auto& agent : cluster->agents())
          if (agent->host->end_task(task, exit_status::make_exited(code))
              && code == 0)
            migrated.insert(one.release);
      });
  }

  task_behavior behavior_of(const launch_spec& launch) {
    auto made
      = random.chance(0.3) ? task_behavior::resists() : task_behavior::hangs();
    for (const auto& [name, value] : launch.environment)
      if (name == "AGORA_TASK_ID")
        made.task = value;
    auto words = split_words(launch.command);
    const auto& one = processes[made.task]
      = {words.at(0), words.at(1), words.at(2)};
    if (one.verb == "serve")
      check_instance(one);
    else
      begin_migration(made.task, one);
    return made;
  }
};

/// Runs the schedulers, and releases and scales the apps.
struct migration_user {
  world& sim;
  tested_cluster& cluster;
  simulated_service api{sim, cluster};
  tool_client tool{sim, cluster, cluster.master().machine,
                   sim.begin_process("tool")};
  random_source random = sim.random().fork();
  uint64_t releases = 0;
  /// By app: the last release that was acknowledged.
  std::map<std::string, std::string> accepted = {};
  bool has_docker_rules = false;

  /// No simulated agent finds the volume unwritten, so it must keep one writer.
  static void add_docker_rules(const std::string& app, json_value& body) {
    body.set("image", "oci:/image");
    if (app != app_with_volume) {
      body.set(
        "dockerRules",
        *parse_json(R"({"afterStart": ["/db"], "restart": "on-failure"})"));
      return;
    }
    body.set("dockerRules", json_object{{"rollsUntilWritten", true}});
    body.set("container", *parse_json(R"({"volumes": [
      {"shared": "/data", "containerPath": "/data", "copy": "files"}]})"));
  }

  /// Asks for it on each agent. The master must grant only one such request.
  void create_volume() {
    cluster.log().state().for_each_agent([&](const agent_record& agent) {
      session::ToolRequest request;
      auto& change = *request.mutable_change_resources();
      change.mutable_agent_id()->set_value(agent.id.text());
      for (auto& one : plan_named_volume(default_volume_role, "/data", {},
                                         scalar_amount::of_milli(10'000)))
        *change.add_operations() = std::move(one);
      tool.ask(request);
      return true;
    });
  }

  size_t count_volumes() const {
    size_t count = 0;
    cluster.log().state().for_each_agent([&](const agent_record& agent) {
      count
        += find_named_volume(agent.total, default_volume_role, "/data").empty()
             ? 0
             : 1;
      return true;
    });
    return count;
  }

  static http_request put(const std::string& app, const json_value& body) {
    return {"PUT", "/v2/apps" + app + "?force=true", {}, to_json(body), {}};
  }

  void release(const std::string& app, const std::string& verb) {
    auto number = std::to_string(++releases);
    json_value body = json_object{
      {"cmd", join_words({"serve", app, number})},
      {"before",
       json_array(1, json_object{{"cmd", join_words({verb, app, number})}})},
      {"cpus", 0.1},
      {"mem", 16},
      {"maxLaunchDelaySeconds", 4},
      {"portDefinitions", json_array{}}};
    if (app == app_with_volume)
      body.set(
        "container",
        *parse_json(
          R"({"volumes": [{"shared": "/data", "containerPath": "data"}]})"));
    if (has_docker_rules)
      add_docker_rules(app, body);
    api.request(put(app, body), [this, app, number](const http_response& got) {
      sim.say("answer for " + app + ": " + got.body);
      if (got.status / 100 == 2)
        accepted[app] = number;
    });
  }

  void change_something() {
    const auto* app = migrating_apps.at(random.below(migrating_apps.size()));
    if (random.chance(0.25))
      api.request(put(app, json_object{{"instances", 1 + random.below(2)}}));
    else
      release(app, random.chance(0.2) ? "fail" : "migrate");
  }

  /// Empty once only a last, good release of each app runs.
  std::string finish(const migration_checker& checker) {
    if (auto count = count_volumes(); count != 1) {
      create_volume();
      return "the volume exists " + std::to_string(count) + " times";
    }
    for (const std::string app : migrating_apps) {
      if (accepted[app].empty())
        release(app, "migrate");
      if (checker.running(app, true) != std::set{accepted[app]})
        return app + " is not at release " + accepted[app];
    }
    return {};
  }
};

} // namespace

seeds::seed_result run_before(const seeds::seed_order& order) {
  random_source random{order.seed};
  auto how = make_plan(random, std::nullopt);
  // Never destroyed: the actors of dead processes would be woken for it.
  auto& sim = *new world{random.next(), how.stall_chance};
  sim.verbose(order.verbose);
  auto& checker = *new migration_checker{sim};
  how.frameworks.clear();
  // A copy of a machine repeats its launches, and a wiped one has no volume.
  how.weights.clone = how.weights.wipe = 0;
  how.behavior = [&checker](const launch_spec& process, const std::string&) {
    return checker.behavior_of(process);
  };
  auto& cluster = *new tested_cluster{sim, how, order.work_dir};
  checker.cluster = &cluster;
  auto& user = *new migration_user{sim, cluster};
  user.has_docker_rules = order.seed % 4 == 0;
  for (auto& agent : cluster.agents())
    if (user.has_docker_rules)
      agent->configure = [](agent_options& options) {
        options.isolation.set_mode("auto");
      };
  for (const auto* name : {"services-a", "services-b"})
    cluster.add_framework(name).start
      = std::bind_front(&simulated_service::start_with_jobs, &user.api);
  fault_injector faults{sim, cluster};
  cluster.start();
  faults.begin();
  for (auto end = sim.now() + 3 * how.turbulence;
       sim.now() < end && !sim.failed();) {
    sim.run(sim.now() + random.between(100ms, 5s));
    if (user.count_volumes() == 0)
      user.create_volume();
    user.change_something();
  }
  faults.heal();
  // Requests that were sent under the faults are over by then.
  sim.run(sim.now() + 30s);
  user.accepted.clear();
  await(
    sim, how.settle_limit, "does not settle",
    [&] {
      return user.finish(checker);
    },
    2s);
  return {sim.violation(),
          "profile=before faults=" + std::string{to_string(how.how)}
            + " hash=" + std::to_string(sim.hash()),
          {{"faults", faults.faults()},
           {"migrations", checker.migrations.size()},
           {"successes", checker.migrated.size()},
           {"writers", checker.writers.size()}}};
}

} // namespace agora::simulation
