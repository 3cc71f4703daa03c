// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/project_run.hpp"

#include "runtime/base/words.hpp"
#include "tests/simulation/fault_injector.hpp"
#include "tests/simulation/services/await.hpp"
#include "tests/simulation/services/simulated_service.hpp"

namespace agora::simulation {

namespace {

using namespace std::chrono_literals;

/// Plays the commands "serve", "report", "migrate" and "fail", each followed by
/// a version. It judges only by what runs on the machines.
struct project_checker {
  world& sim;
  tested_cluster* cluster = nullptr;
  random_source random = sim.random().fork();
  /// By the task of an instance: its version.
  std::map<std::string, std::string> instances = {};
  /// By version: the task that was launched for its migration.
  std::map<std::string, std::string> migrations = {};
  std::set<std::string> migrated = {};
  std::set<std::string> served = {};
  std::string last_report = {};
  size_t reports = 0;

  std::set<std::string> serving() const {
    std::set<std::string> versions;
    for (const auto& [task, version] : instances)
      for (const auto& agent : cluster->agents())
        if (agent->host->runs_task(task))
          versions.insert(version);
    return versions;
  }

  void end_later(const std::string& task, const std::string& verb,
                 const std::string& version) {
    sim.after(random.between(20ms, 2s), [this, task, verb, version] {
      auto end = exit_status::make_exited(verb == "fail" ? 1 : 0);
      for (const auto& agent : cluster->agents())
        if (agent->host->end_task(task, end) && verb == "migrate")
          migrated.insert(version);
    });
  }

  task_behavior behavior_of(const launch_spec& launch) {
    auto made = task_behavior::hangs();
    for (const auto& [name, value] : launch.environment)
      if (name == "AGORA_TASK_ID")
        made.task = value;
    auto words = split_words(launch.command);
    const auto& verb = words.at(0);
    const auto& version = words.at(1);
    if (verb == "serve") {
      if (!migrated.contains(version))
        sim.violated("version " + version + " starts without its migration");
      served.insert(instances[made.task] = version);
      return made;
    }
    if (verb == "report") {
      if (!served.contains(version))
        sim.violated("the job of version " + version + " runs before its app");
      last_report = version;
      ++reports;
    } else if (migrations.emplace(version, made.task).first->second
               != made.task) {
      sim.violated("the migration of version " + version + " runs twice");
    }
    end_later(made.task, verb, version);
    return made;
  }
};

struct project_user {
  world& sim;
  tested_cluster& cluster;
  simulated_service api{sim, cluster};
  random_source random = sim.random().fork();
  uint64_t versions = 0;
  /// The latest release that it has seen; null for none.
  json_value latest = {};
  /// The releases whose cancellation was acknowledged.
  std::set<double> cancelled = {};

  static json_value object_of(const char* kind, const char* id,
                              const std::string& command, const char* more) {
    auto fields = *parse_json(more);
    fields.set("cmd", command).set("cpus", 0.1).set("mem", 16);
    fields.set("labels", json_object{{"compose.project", "p"}});
    return json_object{{"kind", kind}, {"id", id}, {"fields", fields}};
  }

  /// A rollback's release has the commit of the one that it restores.
  /// @param stalls Its app fits on no machine.
  void release(const std::string& verb, bool rolls_back, bool stalls = false) {
    auto version = std::to_string(++versions);
    json_value asked = json_object{
      {"project", "p"},
      {"after", latest["number"].number()},
      {"commit", version},
      {"isUnchanged", true},
      {"jobs",
       json_array{object_of("job", "/p/migrate", verb + " " + version,
                            R"({"once": true, "atMostOnce": true})"),
                  object_of("job", "/p/report", "report " + version,
                            R"({"schedule": {"repeat": "R//PT10S"}})")}}};
    if (rolls_back)
      asked.set("rollbackAfterSeconds", 20);
    auto app = object_of("app", "/p/web", "serve " + version,
                         R"({"afterJobs": ["/p/migrate"], "portDefinitions": [],
                             "maxLaunchDelaySeconds": 4})");
    if (stalls)
      app.set("fields", app.take("fields").set("cpus", 1000));
    api.request(
      {"POST",
       "/agora/site?force=true",
       {},
       to_json(json_object{
         {"tenant", ""}, {"objects", json_array(1, app)}, {"release", asked}}),
       {}});
  }

  void see(const json_value& release) {
    latest = release;
    if (latest["state"].text() == "SUCCEEDED"
        && cancelled.contains(latest["number"].number()))
      sim.violated("a cancelled release has succeeded: " + to_json(latest));
  }

  void cancel() {
    api.request({"POST", "/agora/projects/p/cancel", {}, {}, {}},
                [this](const http_response& got) {
                  if (got.status == 200)
                    cancelled.insert(
                      (*parse_json(got.body))["number"].number());
                });
  }

  void look() {
    api.request({"GET", "/agora/projects", {}, {}, {}},
                [this](const http_response& got) {
                  if (auto body = parse_json(got.body);
                      body && !(*body)["projects"].items().empty())
                    see((*body)["projects"].items().front());
                });
  }

  void roll_back() {
    api.request({"POST", "/agora/projects/p/rollback", {}, {}, {}});
  }

  /// Empty once the latest release has succeeded, and only its version runs.
  std::string finish(const project_checker& checker) {
    const auto version = latest["commit"].text();
    auto state = latest["state"].text();
    if (state == "FAILED" || state.empty())
      release("migrate", false);
    look();
    return state == "SUCCEEDED" && checker.serving() == std::set{version}
               && checker.last_report == version
             ? ""
             : "the project is not at version " + version + ": "
                 + to_json(latest);
  }
};

/// The schedulers crash around the answer, and the user asks until it has one.
void cancel_in_failover(project_user& user, const project_checker& checker,
                        const plan& how) {
  auto& sim = user.sim;
  const auto version = user.latest["commit"].text();
  const auto number = user.latest["number"].number() + 1;
  user.release("migrate", false, true);
  sim.run(sim.now() + 5s);
  user.cancel();
  sim.run(sim.now() + user.random.between(0ms, 30ms));
  for (auto& machine : user.cluster.frameworks()) {
    while (!machine->lives.empty())
      user.cluster.crash_framework(*machine);
    user.cluster.start_framework(*machine);
  }
  await(
    sim, how.settle_limit, "is not rolled back after a cancellation",
    [&]() -> std::string {
      if (!user.cancelled.contains(number))
        user.cancel();
      user.look();
      return user.latest["number"].number() == number + 1
                 && user.latest["state"].text() == "SUCCEEDED"
                 && checker.serving() == std::set{version}
               ? ""
               : to_json(user.latest);
    },
    2s);
}

} // namespace

seeds::seed_result run_projects(const seeds::seed_order& order) {
  random_source random{order.seed};
  auto how = make_plan(random, std::nullopt);
  // Never destroyed: the actors of dead processes would be woken for it.
  auto& sim = *new world{random.next(), how.stall_chance};
  sim.verbose(order.verbose);
  auto& checker = *new project_checker{sim};
  how.frameworks.clear();
  // A copy of a machine repeats its launches, and a wiped one forgets them.
  how.weights.clone = how.weights.wipe = 0;
  how.behavior = [&checker](const launch_spec& process, const std::string&) {
    return checker.behavior_of(process);
  };
  auto& cluster = *new tested_cluster{sim, how, order.work_dir};
  checker.cluster = &cluster;
  auto& user = *new project_user{sim, cluster};
  for (const auto* name : {"services-a", "services-b"})
    cluster.add_framework(name).start
      = std::bind_front(&simulated_service::start_with_jobs, &user.api);
  fault_injector faults{sim, cluster};
  cluster.start();
  faults.begin();
  for (auto end = sim.now() + 4 * how.turbulence;
       sim.now() < end && !sim.failed();) {
    sim.run(sim.now() + random.between(100ms, 15s));
    user.look();
    sim.run(sim.now() + 200ms);
    if (random.chance(0.25))
      user.roll_back();
    else
      user.release(random.chance(0.25) ? "fail" : "migrate",
                   random.chance(0.5));
    if (random.chance(0.3)) {
      sim.run(sim.now() + random.between(1ms, 3s));
      user.cancel();
    }
  }
  faults.heal();
  // Requests that were sent under the faults are over by then.
  sim.run(sim.now() + 30s);
  for (auto goes_back : {false, true}) {
    if (goes_back)
      user.roll_back();
    sim.run(sim.now() + 5s);
    user.look();
    sim.run(sim.now() + 5s);
    await(
      sim, how.settle_limit, "does not settle",
      [&] {
        return user.finish(checker);
      },
      2s);
  }
  cancel_in_failover(user, checker, how);
  return {sim.violation(),
          "profile=projects faults=" + std::string{to_string(how.how)}
            + " hash=" + std::to_string(sim.hash()),
          {{"faults", faults.faults()},
           {"migrations", checker.migrations.size()},
           {"cancelled", user.cancelled.size()},
           {"served", checker.served.size()},
           {"reports", checker.reports}}};
}

} // namespace agora::simulation
