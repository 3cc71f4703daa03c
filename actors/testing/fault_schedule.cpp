// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/testing/fault_schedule.hpp"

namespace agora::simulation {

using namespace std::chrono_literals;

fault_schedule::fault_schedule(test_cluster& cluster,
                               const fault_options& options)
  : cluster_(cluster),
    core_(*cluster.core_),
    random_(core_.sim.random().fork()),
    longest_outage_(std::max(options.longest_outage, 0s)) {
  using self = fault_schedule;
  auto add = [this](bool wanted, std::initializer_list<fault> faults) {
    if (wanted)
      faults_.insert(faults_.end(), faults);
  };
  // Kills find the most bugs, so they are the most frequent.
  add(options.scheduler_faults,
      {&self::kill_scheduler, &self::kill_scheduler, &self::kill_scheduler,
       &self::freeze_scheduler});
  add(options.leader_changes, {&self::kill_leader});
  add(options.lost_agents, {&self::kill_agent, &self::power_off_agent});
  add(options.partitions,
      {&self::cut_off_scheduler, &self::cut_off_leader, &self::cut_off_agent});
}

// State is lost within the milliseconds around a commit, which evenly spread
// faults would hardly ever hit.
void fault_schedule::disturb(const std::function<void()>& step) {
  for (auto& framework : core_.frameworks)
    framework->supervised = true;
  auto strike_soon = [this] {
    core_.sim.after(random_.between(0ms, random_.chance(0.5) ? 3ms : 20ms),
                    [this] {
                      strike();
                    });
  };
  enum moment : uint8_t { during, after, later, at_task_end, moments };
  auto when = random_.below(moments);
  if (when == during)
    strike_soon();
  step();
  if (when == after)
    strike();
  if (when == later)
    cluster_.run_for(random_.between(0s, 1s));
  if (when == at_task_end)
    core_.run_until(
      [this, before = core_.ended_tasks] {
        return core_.ended_tasks > before;
      },
      5s);
  if (when >= later)
    strike_soon();
  cluster_.run_for(random_.between(20ms, random_.chance(0.2) ? 15s : 1s));
}

void fault_schedule::strike() {
  if (!faults_.empty())
    (this->*faults_[random_.below(faults_.size())])();
}

void fault_schedule::outage(machine_number machine, const std::string& name,
                            const char* what, world::duration time,
                            std::function<void()> repair) {
  core_.note(name + " " + what);
  broken_.insert(machine);
  core_.sim.after(time, [this, machine, name, repair = std::move(repair)] {
    core_.note(name + " is back");
    broken_.erase(machine);
    repair();
  });
}

void fault_schedule::cut_off(machine_number machine, const std::string& name,
                             world::duration time) {
  core_.cut(machine);
  outage(machine, name, "is cut off", time, [this, machine] {
    core_.heal(machine);
  });
}

/// On both sides of the timeouts of elections and takeovers.
world::duration fault_schedule::short_time() {
  return random_.between(10ms, random_.chance(0.5) ? 1s : 15s);
}

world::duration fault_schedule::agent_time() {
  return random_.chance(0.3)
           ? random_.between(longest_outage_ / 2, longest_outage_)
           : std::min(short_time(), longest_outage_);
}

// -- schedulers ---------------------------------------------------------------

std::optional<framework_number> fault_schedule::pick_scheduler() {
  std::vector<framework_number> found;
  for (framework_number i = 0; i < core_.frameworks.size(); ++i)
    if (auto& one = *core_.frameworks[i];
        one.is_active() && !broken_.contains(one.machine))
      found.push_back(i);
  if (found.empty())
    return std::nullopt;
  return found[random_.below(found.size())];
}

void fault_schedule::kill_scheduler(framework_number number) {
  auto& one = *core_.frameworks[number];
  cluster_.crash_framework(number);
  outage(one.machine, one.name, "is killed", short_time(), [this, number] {
    core_.revive_framework(number);
  });
}

void fault_schedule::kill_scheduler() {
  if (auto number = pick_scheduler())
    kill_scheduler(*number);
}

void fault_schedule::kill_all_schedulers() {
  for (framework_number i = 0; i < core_.frameworks.size(); ++i)
    if (cluster_.framework_runs(i))
      kill_scheduler(i);
}

void fault_schedule::freeze_scheduler() {
  auto number = pick_scheduler();
  if (!number)
    return;
  auto& one = *core_.frameworks[*number];
  auto process = one.lives.back().process;
  core_.sim.stop(process);
  outage(one.machine, one.name, "is frozen", short_time(), [this, process] {
    core_.sim.proceed(process);
  });
}

void fault_schedule::cut_off_scheduler() {
  if (auto number = pick_scheduler()) {
    auto& one = *core_.frameworks[*number];
    cut_off(one.machine, one.name, short_time());
  }
}

// -- masters ------------------------------------------------------------------

simulated_master* fault_schedule::pick_leader() {
  auto* leader = core_.nodes.leading_master();
  return leader == nullptr || broken_.contains(leader->machine) ? nullptr
                                                                : leader;
}

void fault_schedule::kill_leader() {
  auto* leader = pick_leader();
  if (leader == nullptr)
    return;
  core_.nodes.crash_master(*leader);
  outage(leader->machine, leader->name, "is killed", short_time(),
         [this, leader] {
           core_.nodes.start_master(*leader);
         });
}

void fault_schedule::cut_off_leader() {
  if (auto* leader = pick_leader())
    cut_off(leader->machine, leader->name, short_time());
}

// -- agents -------------------------------------------------------------------

/// Prefers one with tasks. Leaves half of them, or the master would suspect
/// its own network and give up none.
simulated_agent* fault_schedule::pick_agent() {
  std::vector<simulated_agent*> whole;
  std::vector<simulated_agent*> busy;
  for (auto& agent : core_.nodes.agents()) {
    if (broken_.contains(agent->machine) || !core_.nodes.runs(*agent))
      continue;
    whole.push_back(agent.get());
    if (agent->host->running() > 0)
      busy.push_back(agent.get());
  }
  auto all = core_.nodes.agents().size();
  if (whole.empty() || all - whole.size() >= std::max<size_t>(all / 2, 1))
    return nullptr;
  auto& from = busy.empty() ? whole : busy;
  return from[random_.below(from.size())];
}

void fault_schedule::kill_agent() {
  if (auto* agent = pick_agent()) {
    core_.nodes.crash_agent(*agent);
    outage(agent->machine, agent->name, "is killed", agent_time(),
           [this, agent] {
             core_.nodes.start_agent(*agent);
           });
  }
}

void fault_schedule::power_off_agent() {
  if (auto* agent = pick_agent()) {
    core_.nodes.power_off(*agent);
    outage(agent->machine, agent->name, "loses power", agent_time(),
           [this, agent] {
             core_.nodes.start_agent(*agent);
           });
  }
}

void fault_schedule::cut_off_agent() {
  if (auto* agent = pick_agent())
    cut_off(agent->machine, agent->name, agent_time());
}

} // namespace agora::simulation
