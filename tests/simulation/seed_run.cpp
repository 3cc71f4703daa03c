// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/seed_run.hpp"

#include "actors/testing/world.hpp"
#include "tests/simulation/access_operator.hpp"
#include "tests/simulation/fault_injector.hpp"
#include "tests/simulation/leader_checker.hpp"
#include "tests/simulation/settling.hpp"
#include "tests/simulation/sharing_operator.hpp"
#include "tests/simulation/tested_cluster.hpp"

namespace agora::simulation {

namespace {

constexpr std::chrono::seconds look_interval{1};

void run(world& sim, tested_cluster& cluster, const plan& how,
         seed_outcome& outcome) {
  leader_checker leader{sim, cluster};
  fault_injector faults{sim, cluster};
  sim.on_rest([&leader] {
    leader.check();
  });
  std::optional<access_operator> access;
  if (how.is_secure)
    access.emplace(sim, cluster);
  cluster.start();
  faults.begin();
  sharing_operator sharing{sim, cluster};
  for (auto end = sim.now() + how.turbulence;
       sim.now() < end && !sim.failed();) {
    sim.run(
      sim.now()
      + sim.random().between(std::chrono::milliseconds{1}, look_interval));
    if (how.shares)
      sharing.change_something();
    if (access)
      access->change_something();
  }
  faults.heal();
  auto limit = sim.now() + how.settle_limit;
  auto shared_until = sim.now();
  for (;;) {
    sim.run(sim.now() + look_interval);
    if (sim.failed())
      break;
    auto left = sharing.undo();
    // Quota, maintenance and reservations may rightly keep offers away.
    if (!left.empty())
      shared_until = sim.now();
    else
      left = unsettled(cluster, leader);
    if (left.empty() && access)
      left = access->unsettled();
    if (left.empty())
      break;
    auto hungry
      = starved(sim, cluster, std::max(shared_until, faults.healthy_since()));
    if (!hungry.empty())
      sim.violated(hungry);
    if (sim.now() >= limit)
      sim.violated("does not settle: " + left);
  }
  if (!sim.failed()) {
    leader.check_all();
    if (auto wrong = cluster.log().moments().check(); !wrong.empty())
      sim.violated(wrong);
    if (auto wrong = wrong_at_end(cluster, leader); !wrong.empty())
      sim.violated(wrong);
  }
  outcome.faults = faults.faults();
  sim.on_rest({});
}

} // namespace

seed_outcome run_seed(const seed_options& options) {
  random_source random{options.seed};
  auto how = make_plan(random, options.how);
  how.is_secure = options.seed % 4 == 0;
  // Never destroyed: the actors of dead processes would be woken for it.
  auto& sim = *new world{random.next(), how.stall_chance};
  sim.verbose(options.verbose);
  auto& cluster = *new tested_cluster{sim, how, options.work_dir};
  seed_outcome outcome;
  run(sim, cluster, how, outcome);
  outcome.violation = sim.violation();
  outcome.how = how.how;
  outcome.hash = sim.hash();
  outcome.steps = sim.steps();
  outcome.frames = cluster.net().frames();
  outcome.operations = cluster.log().operations();
  outcome.entries = cluster.log().index();
  outcome.tasks = cluster.log().stories().size();
  outcome.virtual_seconds = std::chrono::duration<double>(sim.passed()).count();
  return outcome;
}

} // namespace agora::simulation
