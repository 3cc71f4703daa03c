// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/testing/test_framework.hpp"

namespace agora::simulation {

/// What users do with a framework, and what they expect of it. Each seed has a
/// new one, whose constructor adds the framework to the cluster. A check
/// returns what is wrong, or an empty string.
class workload {
public:
  virtual ~workload() = default;

  /// Gives the framework some work. Steps count from 0.
  virtual void step(size_t number) = 0;

  /// What must always hold. Called after each step, and during the recovery.
  virtual std::string check() = 0;

  /// What must come to hold once the faults are over.
  virtual std::string check_done() = 0;
};

/// Three masters, and five agents with disk and ports in the racks a and b.
test_cluster_options default_fault_cluster();

/// Kinds of faults that later releases add will be off by default.
struct fault_options {
  /// Runs the seeds from 1 to this, or to AGORA_SEEDS. If `cluster.seed` or
  /// AGORA_SEED is set, only that seed runs.
  uint64_t seeds = 10;
  /// For each seed. Each step comes with a fault.
  size_t steps = 40;
  /// The active scheduler is killed or frozen.
  bool scheduler_faults = true;
  /// The leading master is killed.
  bool leader_changes = true;
  /// An agent is killed, or its machine loses power.
  bool lost_agents = true;
  /// The scheduler, an agent or the leader cannot reach the masters.
  bool partitions = true;
  /// An agent's outage may last this long. To see its tasks lost, exceed the
  /// agent timeout plus their `lost_after`.
  std::chrono::seconds longest_outage{240};
  /// The virtual time that check_done() has after the last repair.
  std::chrono::seconds recovery_limit{900};
  test_cluster_options cluster = default_fault_cluster();
};

struct fault_report {
  bool passed = false;
  /// The seed that failed, or else the last one.
  uint64_t seed = 0;
  /// What a check returned, or what else went wrong.
  std::string problem = {};
  /// That seed's last faults, requests and task states, oldest first.
  std::vector<std::string> events = {};
  /// See test_cluster::hash.
  uint64_t hash = 0;
};

using workload_factory
  = std::function<std::unique_ptr<workload>(test_cluster&)>;

/// Runs a workload through faults, in a new cluster for each seed. Once it is
/// done, all schedulers are killed, and their successors are checked again.
/// Stops at the first seed that fails, and prints its report on standard error.
[[nodiscard]] fault_report run_with_faults(const workload_factory& make,
                                           const fault_options& options = {});

/// The same for a workload that is constructed from the cluster.
template <class Workload>
[[nodiscard]] fault_report run_with_faults(const fault_options& options = {}) {
  auto make = [](test_cluster& cluster) {
    return std::make_unique<Workload>(cluster);
  };
  return run_with_faults(make, options);
}

} // namespace agora::simulation
