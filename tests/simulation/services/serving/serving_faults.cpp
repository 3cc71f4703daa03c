// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/serving/serving_faults.hpp"

#include "tests/simulation/services/await.hpp"

#include <algorithm>
#include <array>
#include <csignal>

namespace agora::simulation {

using namespace std::chrono_literals;

namespace {

/// With the default agent timeout, this makes the promised 90 s.
constexpr auto replacement_margin = 15s;
/// For a backoff, a warm-up, a health check and a trial.
constexpr auto healing_limit = 30s;

} // namespace

serving_faults::serving_faults(world& sim, targets parts)
  : sim_(sim),
    parts_(parts),
    cluster_(parts.cluster),
    agent_timeout_(cluster_.how().agent_timeout),
    injector_(sim, cluster_),
    operator_(sim, cluster_),
    random_(sim.random().fork()) {
  // nop
}

std::string serving_faults::play_one() {
  static constexpr std::array faults{
    std::pair{"none", &serving_faults::do_nothing},
    std::pair{"masters-down", &serving_faults::stop_all_masters},
    std::pair{"scheduler-lost", &serving_faults::lose_scheduler},
    std::pair{"most-cut", &serving_faults::cut_most_agents},
    std::pair{"few-cut", &serving_faults::cut_few_agents},
    std::pair{"storm", &serving_faults::shake_control_plane},
    // Twice, because it has the most variants.
    std::pair{"machine-lost", &serving_faults::lose_machine},
    std::pair{"machine-lost", &serving_faults::lose_machine},
    std::pair{"crashes", &serving_faults::crash_instances},
    std::pair{"stale-routes", &serving_faults::outdate_routes},
    std::pair{"drain", &serving_faults::drain_agent},
  };
  auto [name, play] = faults.at(random_.below(faults.size()));
  sim_.say(std::string{"fault: "} + name);
  (this->*play)();
  injector_.heal();
  await(sim_, 60s, "does not settle", [this]() -> std::string {
    const auto* leader = cluster_.leader();
    if (leader == nullptr
        || leader->context().agents.attached_count() < cluster_.agents().size())
      return "an agent is missing";
    return operator_.undo_on_agents(true);
  });
  return name;
}

void serving_faults::pass(world::duration least, world::duration most) {
  sim_.run(sim_.now() + random_.between(least, most));
}

std::vector<simulated_agent*> serving_faults::pick_agents(size_t count) {
  std::vector<simulated_agent*> picked;
  for (const auto& agent : cluster_.agents())
    picked.insert(picked.begin() + random_.between(0, std::ssize(picked)),
                  agent.get());
  picked.resize(count);
  return picked;
}

void serving_faults::cut_from_masters(const simulated_agent& agent) {
  sim_.say("fault: " + agent.name + " is cut off");
  for (const auto& master : cluster_.masters()) {
    cluster_.net().cut(agent.machine, master->machine);
    cluster_.net().cut(master->machine, agent.machine);
  }
}

void serving_faults::allow_moves() {
  for (auto& [kind, promise] : parts_.clients.promises)
    if (promise.app.is_movable())
      promise.kept.clear();
}

// -- the control plane --------------------------------------------------------

void serving_faults::do_nothing() {
  pass(5s, 15s);
}

void serving_faults::stop_all_masters() {
  for (auto& master : cluster_.masters())
    cluster_.crash_master(*master);
  pass(1s, agent_timeout_ + 30s);
}

void serving_faults::lose_scheduler() {
  const auto& active = *parts_.framework.active();
  sim_.stop(active.process);
  pass(1s, 40s);
  sim_.proceed(active.process);
}

void serving_faults::cut_most_agents() {
  auto all = cluster_.agents().size();
  for (const auto* agent : pick_agents(all - random_.below(all / 2)))
    cut_from_masters(*agent);
  pass(agent_timeout_, agent_timeout_ + 20s);
}

void serving_faults::cut_few_agents() {
  allow_moves();
  auto count = 1 + random_.below(cluster_.agents().size() / 2);
  for (const auto* agent : pick_agents(count))
    cut_from_masters(*agent);
  // A daemon app's upgrade keeps its share of the agents that are reachable.
  for (auto& [kind, promise] : parts_.clients.promises)
    if (kind == app_kind::daemon && promise.minimum < promise.app.instances)
      promise.minimum
        = served_app{kind, promise.app.instances - count}.upgrade_minimum();
  // They return before, while or after their replacements start.
  pass(agent_timeout_ - 5s, agent_timeout_ + 10s);
  if (random_.chance(0.3))
    shake_control_plane();
}

void serving_faults::shake_control_plane() {
  allow_moves();
  injector_.begin();
  pass(5s, 20s);
  injector_.heal();
  // Its timers would repair the next fault.
  sim_.run(sim_.now() + 2 * cluster_.how().fault_most);
}

// -- machines and instances ---------------------------------------------------

std::vector<process_number>
serving_faults::stop_control_plane_on(const simulated_agent& agent) {
  std::vector<process_number> stopped{agent.process};
  if (parts_.framework.active()->machine == agent.machine)
    stopped.push_back(parts_.framework.active()->process);
  // As if the machine also held the leader and the active scheduler.
  if (const auto* leader = cluster_.leading_master();
      leader != nullptr && cluster_.masters().size() > 1 && random_.chance(0.7))
    stopped.insert(stopped.end(),
                   {leader->process, parts_.root.active()->process});
  for (auto process : stopped) {
    sim_.say("fault: " + sim_.name_of(process) + " is stopped");
    sim_.stop(process);
  }
  return stopped;
}

void serving_faults::lose_machine() {
  auto* agent = pick_agents(1).front();
  for (const auto& one : cluster_.agents())
    if (one->machine == parts_.framework.active()->machine
        && random_.chance(0.6))
      agent = one.get();
  allow_moves();
  for (const auto& entry : parts_.clients.promises)
    for (const auto* process : parts_.processes.running(entry.first))
      if (process->agent == agent)
        parts_.clients.excuse(*process);
  auto stopped = stop_control_plane_on(*agent);
  if (random_.chance(0.5))
    cluster_.power_off(*agent);
  else
    parts_.processes.frozen.insert(agent->name);
  if (random_.chance(0.8))
    await_replacements();
  pass(1s, 10s);
  parts_.processes.frozen.clear();
  for (auto process : stopped)
    sim_.proceed(process);
}

void serving_faults::await_replacements() {
  await(
    sim_, agent_timeout_ + replacement_margin, "not replaced",
    [this]() -> std::string {
      for (const auto& [kind, promise] : parts_.clients.promises) {
        auto good = std::ranges::count_if(
          parts_.processes.running(kind), [](const auto* one) {
            return one->version.quality == version_quality::good;
          });
        if (promise.app.is_movable() && std::cmp_less(good, promise.minimum))
          return "an instance of " + promise.app.id() + " on a lost machine";
      }
      return {};
    });
  // An upgrade's new instances may have hidden the loss so far.
  await_capacity(true, agent_timeout_ + healing_limit);
}

void serving_faults::await_capacity(bool only_movable, world::duration limit) {
  await(sim_, limit, "does not heal", [&]() -> std::string {
    for (const auto& [kind, promise] : parts_.clients.promises)
      if ((promise.app.is_movable() || !only_movable)
          && parts_.clients.count_answering(promise.app) < promise.minimum)
        return promise.app.id();
    return {};
  });
}

void serving_faults::crash_some_processes() {
  auto share = random_.chance(0.3) ? 1 : 0.4;
  for (const auto& entry : parts_.clients.promises)
    for (const auto* process : parts_.processes.running(entry.first))
      if (random_.chance(share)) {
        parts_.clients.excuse(*process);
        process->agent->host->end_task(process->task,
                                       exit_status::make_signaled(SIGSEGV));
      }
}

void serving_faults::crash_instances() {
  pass(0s, 8s);
  crash_some_processes();
  await_capacity(false, healing_limit);
}

void serving_faults::outdate_routes() {
  parts_.discovery.is_stopped = true;
  parts_.clients.stale_until = sim_.now() + 20s;
  crash_some_processes();
  // Shorter than its lease, after which kills no longer wait for it.
  pass(5s, 15s);
  parts_.discovery.is_stopped = false;
}

void serving_faults::drain_agent() {
  for (auto& [kind, promise] : parts_.clients.promises) {
    promise.kept.clear();
    // All of a resident app's volumes may be on that agent.
    promise.minimum
      = kind == app_kind::resident
          ? 0
          : std::min(promise.minimum, promise.app.upgrade_minimum());
    if (kind == app_kind::daemon)
      --promise.minimum;
    // It stops before it moves, perhaps ahead of a scale-up.
    if (kind == app_kind::numbered)
      promise.minimum = std::min(promise.minimum, promise.settled - 1);
  }
  operator_.drain_some_agent(10min);
  pass(5s, 20s);
}

} // namespace agora::simulation
