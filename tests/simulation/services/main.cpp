// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// service_simulation --seeds A-B [--profile P] [--jobs N] [--verbose]
//
// Runs the service framework in simulated clusters; see ../README.md.

#include "tests/seeds/seed_program.hpp"
#include "tests/simulation/background/background_run.hpp"
#include "tests/simulation/fault_injector.hpp"
#include "tests/simulation/leader_checker.hpp"
#include "tests/simulation/services/await.hpp"
#include "tests/simulation/services/before_run.hpp"
#include "tests/simulation/services/drill_run.hpp"
#include "tests/simulation/services/large_project_run.hpp"
#include "tests/simulation/services/moves_run.hpp"
#include "tests/simulation/services/primary_run.hpp"
#include "tests/simulation/services/project_run.hpp"
#include "tests/simulation/services/requests/request_run.hpp"
#include "tests/simulation/services/service_user.hpp"
#include "tests/simulation/services/serving/serving_run.hpp"
#include "tests/simulation/services/tenant_tree.hpp"
#include "tests/simulation/sharing_operator.hpp"

namespace agora::simulation {

namespace {

using namespace std::chrono_literals;

/// Runs until `unsettled` is empty.
void settle(world& sim, const plan& how,
            const std::function<std::string()>& unsettled) {
  await(sim, how.settle_limit, "does not settle", unsettled, 2s);
}

void cut_all_power(tested_cluster& cluster) {
  for (auto& agent : cluster.agents())
    if (!agent->off)
      cluster.power_off(*agent);
  for (auto& master : cluster.masters())
    cluster.crash_master(*master);
  for (auto& root : cluster.frameworks())
    while (!root->lives.empty())
      cluster.crash_framework(*root);
}

seeds::seed_result run_tenants(const seeds::seed_order& order) {
  random_source random{order.seed};
  auto how = make_plan(random, std::nullopt);
  // Never destroyed, as below.
  auto& sim = *new world{random.next(), how.stall_chance};
  sim.verbose(order.verbose);
  auto tree = std::make_shared<tenant_tree*>();
  how.frameworks.clear();
  how.behavior
    = [tree](const launch_spec& process, const std::string& machine) {
        return (*tree)->processes().behavior_of(process, machine);
      };
  auto& cluster = *new tested_cluster{sim, how, order.work_dir};
  auto& tenants = *(*tree = new tenant_tree{sim, cluster});
  cluster.on_committed([&](const auto&) {
    tenants.look(cluster.log().state());
  });
  leader_checker leader{sim, cluster};
  fault_injector faults{sim, cluster};
  sharing_operator sharing{sim, cluster};
  sim.on_rest([&leader] {
    leader.check();
  });
  cluster.start();
  faults.begin();
  for (auto end = sim.now() + 2 * how.turbulence;
       sim.now() < end && !sim.failed();) {
    sim.run(sim.now() + random.between(100ms, 2s));
    tenants.build();
    if (random.chance(0.1))
      tenants.change_something();
    if (random.chance(0.2))
      tenants.processes().harm_one();
  }
  if (random.chance(0.3))
    cut_all_power(cluster);
  faults.heal();
  sim.run(sim.now() + 15s);
  settle(sim, how, [&] {
    sharing.remove_wiped_agents();
    tenants.build();
    return tenants.unsettled();
  });
  settle(sim, how, [&] {
    sharing.remove_wiped_agents();
    return tenants.remove_all();
  });
  sim.on_rest({});
  return {sim.violation(),
          "profile=tenants faults=" + std::string{to_string(how.how)}
            + " hash=" + std::to_string(sim.hash()),
          {{"faults", faults.faults()},
           {"takeovers", tenants.takeovers()},
           {"tasks", cluster.log().stories().size()}}};
}

/// Has the last agent refuse the user "www" until its third start.
/// @param name Holds the agent's name until then.
void limit_last_agent(tested_cluster& cluster, std::string& name) {
  if (cluster.agents().size() < 2)
    return;
  auto& agent = *cluster.agents().back();
  name = agent.name;
  agent.configure = [&name, starts = 0](agent_options& options) mutable {
    options.isolation.set_mode("auto");
    if (++starts < 3)
      options.isolation.add_only_user("root");
    else
      name.clear();
  };
}

seeds::seed_result run_services(const seeds::seed_order& order) {
  if (order.profile == "tenants")
    return run_tenants(order);
  if (order.profile == "background")
    return run_background(order);
  if (order.profile == "certificates")
    return run_certificates(order);
  if (order.profile == "before")
    return run_before(order);
  if (order.profile == "projects")
    return run_projects(order);
  if (order.profile == "large-projects")
    return run_large_projects(order);
  if (order.profile == "requests")
    return run_requests(order);
  if (order.profile == "drill")
    return run_drill(order);
  if (order.profile == "moves")
    return run_moves(order);
  if (order.profile == "primary")
    return run_primary(order);
  if (order.profile == "serving" || order.profile == "networks"
      || order.profile == "releases")
    return run_serving(order);
  random_source random{order.seed};
  auto how = make_plan(random, parse_profile(order.profile));
  // Never destroyed: the actors of dead processes would be woken for it.
  auto& sim = *new world{random.next(), how.stall_chance};
  sim.verbose(order.verbose);
  auto& checker = *new service_checker{sim};
  how.frameworks.clear();
  auto& limited = *new std::string;
  how.behavior = [&](const launch_spec& process, const std::string& machine) {
    if (process.user == "www" && machine == limited)
      sim.violated("a task is placed on " + machine + ", which lacks its user");
    return checker.behavior_of(process);
  };
  auto& cluster = *new tested_cluster{sim, how, order.work_dir};
  limit_last_agent(cluster, limited);
  auto& user = *new service_user{sim, cluster, checker};
  cluster.on_committed([&](const auto&) {
    checker.look(cluster.log().state());
  });
  leader_checker leader{sim, cluster};
  fault_injector faults{sim, cluster};
  sim.on_rest([&leader] {
    leader.check();
  });
  sharing_operator sharing{sim, cluster};
  cluster.start();
  faults.begin();
  for (auto end = sim.now() + how.turbulence;
       sim.now() < end && !sim.failed();) {
    sim.run(sim.now() + random.between(100ms, 3s));
    if (how.how == profile::calm)
      user.read_health();
    user.change_something();
    if (how.shares && random.chance(0.3))
      sharing.change_maintenance(10min);
  }
  faults.heal();
  // Requests that were sent under the faults are over by then.
  sim.run(sim.now() + 15s);
  settle(sim, how, [&] {
    sharing.remove_wiped_agents();
    if (auto left = sharing.undo(true); !left.empty())
      return left;
    return user.repair() ? checker.unsettled(cluster) : "a change is refused";
  });
  settle(sim, how, [&] {
    user.delete_resident_app();
    sharing.remove_wiped_agents();
    auto left = sharing.undo(true);
    return left.empty() ? checker.unsettled(cluster) : left;
  });
  sim.on_rest({});
  uint64_t preemptions = 0;
  for (const auto& [task, story] : cluster.log().stories())
    preemptions += story.kill_cause == session::KillCause::PREEMPTION ? 1 : 0;
  return {sim.violation(),
          "profile=" + std::string{to_string(how.how)}
            + " hash=" + std::to_string(sim.hash()),
          {{"faults", faults.faults()},
           {"changes", user.acknowledged()},
           {"checked-kills", checker.checked_kills()},
           {"checked-successes", checker.checked_successes()},
           {"preemptions", preemptions},
           {"operations", cluster.log().operations()},
           {"tasks", cluster.log().stories().size()}}};
}

} // namespace

} // namespace agora::simulation

int main(int argc, char** argv) {
  return agora::seeds::seed_program{
    "service_simulation",
    "Runs the service framework on virtual time, with faults, and checks it.",
    {"calm", "faults", "chaos", "tenants", "before", "projects", "serving",
     "networks", "releases", "drill", "moves", "primary", "background",
     "certificates", "large-projects", "requests"},
    agora::simulation::run_services}
    .execute(argc, argv);
}
