// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/runs/services_run.hpp"

#include "runtime/http/http_client.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/node/node_program.hpp"
#include "tests/agora-load/cluster/scheduler_process.hpp"
#include "tests/agora-load/emulation/emulated_processes.hpp"
#include "tests/agora-load/runs/runs.hpp"

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <mutex>
#include <thread>

namespace agora::load {

namespace {

using namespace std::chrono_literals;
using steady_clock = std::chrono::steady_clock;

constexpr uint32_t few_apps = 100;
constexpr uint32_t apps_per_request = 500;
constexpr int rounds = 200;

class services_run {
public:
  services_run(load_cluster& cluster, const services_load_settings& settings,
               scheduler_process active, scheduler_process standby)
    : cluster_(cluster),
      settings_(settings),
      active_(std::move(active)),
      standby_(std::move(standby)) {
    // nop
  }

  status run() {
    auto few = std::min(few_apps, settings_.apps);
    auto failed = create_apps(0, few);
    if (!failed)
      failed = change_one("change_among_100_ms");
    if (!failed)
      failed = deliver_events();
    auto begin = steady_clock::now();
    if (!failed)
      failed = create_apps(few, settings_.apps);
    figures.set("all_running_s", rounded(seconds_since(begin)));
    if (!failed)
      failed = change_one("change_among_all_ms");
    if (auto used = read_usage(active_.program.pid()))
      figures.set("scheduler_rss_bytes", used->resident_bytes);
    if (auto used = cluster_.master_usage())
      figures.set("master_rss_bytes", used->resident_bytes);
    if (!failed && settings_.autoscaled > 0ms)
      failed = measure_autoscaling();
    if (!failed && settings_.cluster.racks > 0)
      failed = measure_drill();
    return failed ? failed : take_over();
  }

  json_value figures = json_object{};

private:
  static std::string app_id(uint32_t number) {
    return "/team-" + std::to_string(number % 100) + "/app-"
           + std::to_string(number);
  }

  status create_apps(uint32_t first, uint32_t end) {
    auto wanted = uint64_t{end} * settings_.instances;
    for (auto next = first; next < end;) {
      json_array apps;
      for (; next < end && apps.size() < apps_per_request; ++next)
        apps.emplace_back(
          json_object{{"id", app_id(next)},
                      {"cmd", std::string{emulated_processes::held_command}},
                      {"instances", settings_.instances},
                      {"cpus", 0.1},
                      {"mem", 8},
                      {"portDefinitions", json_array{}}});
      if (settings_.autoscaled > 0ms)
        for (auto& app : apps)
          app.set("autoscale", json_object{{"min", settings_.instances},
                                           {"max", settings_.instances + 1},
                                           {"cpuPercent", 60}});
      if (auto answer = active_.ask("PUT", "/v2/apps", std::move(apps));
          !answer)
        return answer.error();
    }
    return cluster_.wait([&]() -> std::optional<std::string> {
      // Counting takes the scheduler some milliseconds, so the agents are asked
      // first.
      if (auto started = cluster_.totals().tasks_started(); started < wanted)
        return std::to_string(started) + " tasks have started";
      std::this_thread::sleep_for(100ms);
      auto running = active_.gauge("instances_running");
      if (running >= static_cast<double>(wanted))
        return std::nullopt;
      return to_json(running) + " instances run";
    });
  }

  /// From the request that adds or removes an instance to its deployment's end.
  status change_one(const char* figure) {
    std::vector<double> times;
    for (int round = 0; round < rounds / 10; ++round) {
      auto begin = steady_clock::now();
      for (auto instances : {settings_.instances + 1, settings_.instances}) {
        auto answer = active_.ask("PUT", "/v2/apps" + app_id(0),
                                  json_object{{"instances", instances}});
        if (!answer)
          return answer.error();
        auto path = "/agora/deployments/" + (*answer)["deploymentId"].text();
        while ((answer = active_.ask("GET", path))
               && (*answer)["state"].text() == "RUNNING")
          if (steady_clock::now() - begin > settings_.cluster.patience)
            return fail(errc::timeout, "a deployment does not end");
      }
      times.push_back(seconds_since(begin) * 1000 / 2);
    }
    figures.set(figure, quantile_of(std::move(times), 0.5));
    return {};
  }

  /// From before the request that causes an event to each subscriber.
  status deliver_events() {
    std::mutex mutex;
    std::vector<double> times;
    steady_clock::time_point sent;
    auto await = [&](const std::function<bool()>& done) {
      return cluster_.wait([&]() -> std::optional<std::string> {
        return done() ? std::nullopt
                      : std::optional<std::string>{"events are missing"};
      });
    };
    http_client client;
    http_client_options options;
    options.on_data = [&](std::string_view part) {
      const std::lock_guard guard{mutex};
      if (part.find("\nid: ") != std::string_view::npos)
        times.push_back(seconds_since(sent) * 1000);
      return true;
    };
    for (uint32_t i = 0; i < settings_.subscribers; ++i)
      client.send({"GET",
                   active_.url + "/v2/events?event_type=api_post_event",
                   {},
                   {},
                   {}},
                  options, [](const auto&) {});
    auto failed = await([&] {
      return active_.gauge("event_streams") >= settings_.subscribers;
    });
    for (size_t round = 1; round <= rounds && !failed; ++round) {
      {
        const std::lock_guard guard{mutex};
        sent = steady_clock::now();
      }
      if (auto answer
          = active_.ask("PUT", "/v2/apps" + app_id(0), json_object{});
          !answer)
        return answer.error();
      failed = await([&] {
        const std::lock_guard guard{mutex};
        return times.size() >= round * settings_.subscribers;
      });
    }
    const std::lock_guard guard{mutex};
    if (!failed)
      figures.set("event_p50_ms", quantile_of(times, 0.5))
        .set("event_p99_ms", quantile_of(times, 0.99));
    return failed;
  }

  /// In cores, once the last deployments have ended.
  status measure_autoscaling() {
    std::this_thread::sleep_for(10s);
    auto before = read_usage(active_.program.pid());
    std::this_thread::sleep_for(settings_.autoscaled);
    auto after = read_usage(active_.program.pid());
    if (!before || !after)
      return before ? after.error() : before.error();
    figures.set(
      "autoscaling_scheduler_cpu",
      rounded(1.0 * (after->cpu - before->cpu) / settings_.autoscaled));
    return {};
  }

  /// The whole command, from its start to its exit.
  status measure_drill() {
    auto begin = steady_clock::now();
    auto tool = child_program::start("drill", beside_this_program("agora"),
                                     {"drill", "--lose=rack=r0", "--master",
                                      to_string(cluster_.addresses().front())},
                                     cluster_.file("drill.log"));
    if (!tool)
      return tool.error();
    auto end = tool->end();
    for (; !end && steady_clock::now() - begin < settings_.cluster.patience;
         end = tool->end())
      std::this_thread::sleep_for(5ms);
    figures.set("drill_s", rounded(seconds_since(begin)));
    if (!end || end->find("with code 0") == std::string::npos)
      return fail(errc::conflict, end.value_or("the drill does not end"));
    return {};
  }

  /// From kill -9 until the standby has stored a change.
  status take_over() {
    auto begin = steady_clock::now();
    active_.program.kill();
    auto failed = cluster_.wait([&]() -> std::optional<std::string> {
      auto answer = standby_.ask("PUT", "/v2/apps" + app_id(0),
                                 json_object{{"instances", 0}});
      return answer ? std::nullopt
                    : std::optional<std::string>{"the standby does not answer"};
    });
    figures.set("takeover_s", rounded(seconds_since(begin)));
    return failed;
  }

  load_cluster& cluster_;
  const services_load_settings& settings_;
  scheduler_process active_;
  scheduler_process standby_;
};

} // namespace

int run_services(const services_load_settings& settings) {
  block_signals();
  if (settings.apps == 0 || settings.subscribers == 0)
    return report_failure(
      fail(errc::invalid_config, "--apps and --subscribers: at least 1"));
  if (auto err = check_settings(settings.cluster))
    return report_failure(err);
  auto cluster = load_cluster::start(settings.cluster);
  if (!cluster)
    return report_failure(cluster.error());
  if (auto err = (*cluster)->start_agents(settings.cluster.agents))
    return report_failure(err);
  auto active = scheduler_process::start(**cluster, "services-1");
  if (!active)
    return report_failure(active.error());
  auto standby = scheduler_process::start(**cluster, "services-2");
  if (!standby)
    return report_failure(standby.error());
  services_run run{**cluster, settings, std::move(*active),
                   std::move(*standby)};
  run.figures.set("apps", settings.apps).set("instances", settings.instances);
  if (auto err = run.run())
    return report_failure(err);
  std::puts(to_json(run.figures).c_str());
  return 0;
}

} // namespace agora::load
