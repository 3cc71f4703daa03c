// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/runs/jobs_run.hpp"

#include "runtime/node/node_program.hpp"
#include "tests/agora-load/emulation/emulated_processes.hpp"
#include "tests/agora-load/runs/runs.hpp"
#include "tests/agora-load/runs/scheduled_load.hpp"

#include <algorithm>
#include <cstdio>

namespace agora::load {

namespace {

using steady_clock = std::chrono::steady_clock;

class jobs_run {
public:
  jobs_run(load_cluster& cluster, const jobs_load_settings& settings,
           scheduler_process active)
    : cluster_(cluster), settings_(settings), active_(std::move(active)) {
    // nop
  }

  result<json_value> run() {
    figures_.set("schedules", settings_.schedules);
    for (auto step : {&jobs_run::deploy_schedules, &jobs_run::run_chain,
                      &jobs_run::run_steadily, &jobs_run::run_bursts,
                      &jobs_run::stay_idle, &jobs_run::start_array,
                      &jobs_run::start_backfill, &jobs_run::take_over})
      if (auto failed = (this->*step)())
        return failed;
    return figures_;
  }

private:
  process_usage usage() const {
    auto used = read_usage(active_.program.pid());
    return used ? *used : process_usage{};
  }

  double cpu_seconds() const {
    return std::chrono::duration<double>(usage().cpu).count();
  }

  status deploy_schedules() {
    auto begin = steady_clock::now();
    auto failed = load_.deploy_dormant();
    figures_.set("deploy_s", rounded(seconds_since(begin)))
      .set("deployed_rss_bytes", usage().resident_bytes);
    return failed;
  }

  /// @returns the path of the new run.
  result<std::string> start(const std::string& job) {
    auto made = active_.ask("POST", "/agora/runs", json_object{{"job", job}});
    if (!made)
      return made.error();
    return "/agora/runs/" + (*made)["id"].text();
  }

  status await(const std::string& path, const char* what,
               const std::function<bool(const json_value&)>& is_done) {
    return cluster_.wait([&]() -> std::optional<std::string> {
      auto answer = active_.ask("GET", path);
      if (answer && is_done(*answer))
        return std::nullopt;
      return what;
    });
  }

  /// It comes before the emulated agents, so each step is a real process.
  status run_chain() {
    if (auto failed = cluster_.start_real_agent("agent", "cpus:1;mem:256");
        failed || (failed = cluster_.start_agents(0)))
      return failed;
    auto id = [](uint32_t step) {
      return "/chain/step-" + std::to_string(step);
    };
    json_array steps;
    for (uint32_t step = 1; step <= settings_.steps; ++step) {
      steps.emplace_back(json_object{
        {"id", id(step)}, {"cmd", "true"}, {"cpus", 1}, {"mem", 32}});
      if (step > 1)
        steps.back().set("after", json_array{json_value{id(step - 1)}});
    }
    if (auto answer = active_.ask("PUT", "/agora/jobs", steps); !answer)
      return answer.error();
    auto begin = steady_clock::now();
    if (auto started = start(id(1)); !started)
      return started.error();
    auto failed = await("/agora/jobs" + id(settings_.steps),
                        "the last step has not succeeded", [](const auto& job) {
                          return job["successCount"].number() > 0;
                        });
    figures_.set("chain_s", rounded(seconds_since(begin)));
    return failed;
  }

  /// At the rates of schedules that are spread evenly over a period.
  status run_steadily() {
    if (auto failed = cluster_.start_agents(settings_.cluster.agents))
      return failed;
    for (auto [name, period] :
         {std::pair{"every_10_minutes", 600U}, {"every_minute", 60U}}) {
      auto rate = (settings_.schedules + period - 1) / period;
      auto delays = load_.measure_delays(
        std::min(settings_.schedules, rate * settings_.seconds), rate);
      if (!delays)
        return delays.error();
      figures_.set(name,
                   json_object{{"runs", delays->size()},
                               {"delay_p50_ms", quantile_of(*delays, 0.5)},
                               {"delay_p99_ms", quantile_of(*delays, 0.99)}});
    }
    return {};
  }

  status run_bursts() {
    json_array bursts;
    while (bursts.size() < settings_.bursts) {
      auto delays
        = load_.measure_delays(settings_.schedules, settings_.schedules);
      if (!delays)
        return delays.error();
      bursts.emplace_back(
        json_object{{"all_started_s", quantile_of(*delays, 1) / 1000},
                    {"rss_bytes", usage().resident_bytes}});
    }
    auto counted = cluster_.tally();
    if (!counted)
      return counted.error();
    figures_.set("bursts", std::move(bursts))
      .set("tasks_started", counted->tasks_started());
    return {};
  }

  status stay_idle() {
    if (auto failed = load_.deploy_dormant())
      return failed;
    auto begin = steady_clock::now();
    auto before = cpu_seconds();
    auto failed = load_.pause(std::chrono::seconds{settings_.seconds});
    figures_
      .set("idle_cpu_percent",
           rounded(100 * (cpu_seconds() - before) / seconds_since(begin)))
      .set("idle_rss_bytes", usage().resident_bytes);
    return failed;
  }

  status start_array() {
    constexpr int parallelism = 10;
    auto job = emulated_job("/array");
    job.set("cmd", std::string{emulated_processes::held_command})
      .set("array",
           json_object{{"count", 1'000'000}, {"parallelism", parallelism}});
    auto begin = steady_clock::now();
    if (auto answer = active_.ask("PUT", "/agora/jobs", job); !answer)
      return answer.error();
    auto path = start("/array");
    if (!path)
      return path.error();
    figures_.set("array_accepted_ms", rounded(seconds_since(begin) * 1000));
    return await(*path, "the array does not run", [](const auto& array_run) {
      return array_run["array"]["running"].number() == parallelism;
    });
  }

  /// 10,000 hours, in a zone whose clock changes twice among them.
  status start_backfill() {
    auto job = emulated_job("/backfill");
    job.set("cmd", std::string{emulated_processes::held_command})
      .set("schedule",
           json_object{{"cron", "0 * * * *"}, {"timezone", "Europe/Berlin"}});
    if (auto answer = active_.ask("PUT", "/agora/jobs", job); !answer)
      return answer.error();
    auto begin = steady_clock::now();
    auto made = active_.ask("POST", "/agora/backfills",
                            json_object{{"job", "/backfill"},
                                        {"from", "2023-01-01T00:00:00Z"},
                                        {"to", "2024-02-21T15:00:00Z"}});
    if (!made)
      return made.error();
    figures_.set("backfill_accepted_ms", rounded(seconds_since(begin) * 1000))
      .set("backfill_times", (*made)["total"]);
    return {};
  }

  /// From kill -9 until the standby has stored a change.
  status take_over() {
    auto standby = scheduler_process::start(cluster_, "services-2");
    if (!standby)
      return standby.error();
    auto begin = steady_clock::now();
    active_.program.kill();
    auto failed = cluster_.wait([&]() -> std::optional<std::string> {
      if (standby->ask("PATCH", "/agora/jobs/array",
                       json_object{{"suspended", true}}))
        return std::nullopt;
      return "the standby does not answer";
    });
    figures_.set("takeover_s", rounded(seconds_since(begin)));
    return failed;
  }

  load_cluster& cluster_;
  const jobs_load_settings& settings_;
  scheduler_process active_;
  scheduled_load load_{cluster_, active_, settings_.schedules};
  json_value figures_ = json_object{};
};

result<json_value> measure_jobs(const jobs_load_settings& settings) {
  if (settings.schedules == 0 || settings.steps == 0)
    return fail(errc::invalid_config, "--schedules and --steps: at least 1");
  if (settings.seconds == 0 || settings.seconds > 3'600)
    return fail(errc::invalid_config, "--seconds: from 1 to 3600");
  if (auto err = check_settings(settings.cluster))
    return err;
  auto cluster = load_cluster::start(settings.cluster);
  if (!cluster)
    return cluster.error();
  auto active = scheduler_process::start(**cluster, "services-1");
  if (!active)
    return active.error();
  return jobs_run{**cluster, settings, std::move(*active)}.run();
}

} // namespace

int run_jobs(const jobs_load_settings& settings) {
  block_signals();
  auto figures = measure_jobs(settings);
  if (!figures)
    return report_failure(figures.error());
  std::puts(to_json(*figures).c_str());
  return 0;
}

} // namespace agora::load
