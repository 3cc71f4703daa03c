// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/testing/fault_run.hpp"

#include "actors/testing/fault_schedule.hpp"

#include <cstdlib>
#include <iostream>

namespace agora::simulation {

namespace {

/// For the masters to elect a leader and to become voters.
constexpr std::chrono::seconds cluster_start_time{5};
constexpr std::chrono::seconds recovery_check_interval{5};

/// One seed. The world holds the verdict, and stands still once there is one.
class seeded_run {
public:
  seeded_run(const fault_options& options, test_cluster_options cluster)
    : options_(options), cluster_(std::move(cluster)) {
    // nop
  }

  fault_report run(const workload_factory& make) {
    try {
      cluster_.run_for(cluster_start_time);
      work_ = make(cluster_);
      run_steps();
    } catch (const std::exception& thrown) {
      sim_.violated(std::string{"exception: "} + thrown.what());
    }
    const auto& events = faults_.core().events;
    return {!sim_.failed(),
            cluster_.seed(),
            sim_.violation(),
            {events.begin(), events.end()},
            cluster_.hash()};
  }

private:
  void run_steps() {
    if (!work_ || faults_.core().frameworks.empty())
      return sim_.violated("the workload has added no framework");
    for (size_t i = 0; i < options_.steps && !sim_.failed(); ++i) {
      faults_.disturb([&] {
        work_->step(i);
      });
      check();
    }
    recover();
    if (sim_.failed() || !options_.scheduler_faults)
      return;
    faults_.kill_all_schedulers();
    recover();
  }

  void check() {
    if (auto problem = work_->check(); !problem.empty())
      sim_.violated(std::move(problem));
  }

  void recover() {
    auto repaired_at = sim_.now();
    while (!sim_.failed()) {
      auto was_repaired = faults_.is_repaired();
      cluster_.run_for(recovery_check_interval);
      check();
      if (!was_repaired || sim_.failed()) {
        repaired_at = sim_.now();
        continue;
      }
      auto missing = work_->check_done();
      if (missing.empty())
        return;
      if (sim_.now() - repaired_at >= options_.recovery_limit)
        sim_.violated("not done "
                      + std::to_string(options_.recovery_limit.count())
                      + " s after the last repair: " + missing);
    }
  }

  const fault_options& options_;
  test_cluster cluster_;
  fault_schedule faults_{cluster_, options_};
  world& sim_ = faults_.core().sim;
  std::unique_ptr<workload> work_;
};

void print_failure(const fault_report& report) {
  for (const auto& event : report.events)
    std::cerr << event << '\n';
  std::cerr << "seed " << report.seed << " failed: " << report.problem
            << "\nAGORA_SEED=" << report.seed
            << " repeats it, and AGORA_TRACE=1 shows every event\n";
}

} // namespace

test_cluster_options default_fault_cluster() {
  test_cluster_options options;
  options.settings.masters = 3;
  options.agents.assign(5, "cpus:4;mem:4096;disk:10240;ports:[31000-32000]");
  for (agent_number i = 0; i < options.agents.size(); ++i)
    options.attributes[i]["rack"] = i % 2 == 0 ? "a" : "b";
  return options;
}

fault_report run_with_faults(const workload_factory& make,
                             const fault_options& options) {
  // NOLINTBEGIN(concurrency-mt-unsafe): the simulation has one thread.
  auto is_replay = options.cluster.seed || std::getenv("AGORA_SEED") != nullptr;
  auto seeds = options.seeds;
  if (const auto* text = std::getenv("AGORA_SEEDS"))
    seeds = std::strtoull(text, nullptr, 10);
  // NOLINTEND(concurrency-mt-unsafe)
  fault_report report;
  if (seeds == 0 || options.steps == 0) {
    report.problem = "seeds, AGORA_SEEDS and steps must be numbers above 0";
    std::cerr << report.problem << '\n';
    return report;
  }
  for (uint64_t seed = 1; seed <= (is_replay ? 1 : seeds); ++seed) {
    auto cluster = options.cluster;
    if (!is_replay) {
      cluster.seed = seed;
      // A scheduler that crashes the program leaves no report.
      std::cerr << "seed " << seed << '\n';
    }
    report = seeded_run{options, std::move(cluster)}.run(make);
    if (!report.passed) {
      print_failure(report);
      break;
    }
  }
  return report;
}

} // namespace agora::simulation
