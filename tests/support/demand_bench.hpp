// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/allocation_planner.hpp"
#include "runtime/resources/reservations.hpp"

#include <gtest/gtest.h>

namespace agora::test {

/// The allocator with a model of the master and of frameworks, on virtual time.
/// Each workload is a framework with one demand of the same name, and runs its
/// preempted tasks again.
class demand_bench {
public:
  using time_point = allocation_planner::time_point;
  using duration = std::chrono::milliseconds;

  enum class manner { launches, declines, hoards };

  struct workload {
    demand_spec spec;
    /// False: it takes ordinary offers only, as a Mesos framework does.
    bool states_demand = true;
    bool takes_offers = false;
    bool takes_revocable = false;
    manner answers = manner::launches;
    duration run_time = std::chrono::days{1'000};
    /// The time that its tasks take to end. They promise `grace`.
    duration stop_time = std::chrono::seconds{1};
    demand_status status = {};
    size_t launched = 0;
  };

  struct task {
    preemptible_set info;
    bool preemptible = false;
  };

  static constexpr std::chrono::seconds grace{2};

  static resources cpus(int64_t count) {
    return resources::of_milli(count * 1000);
  }

  static role_config guarantee(int64_t count) {
    return {.guarantees = quantities{cpus(count)}};
  }

  static role_config limit(int64_t count) {
    return {.limits = {{"cpus", count * 1000}}};
  }

  void tell(const allocation_change& change) {
    planner.apply(change, now);
  }

  /// They are named a0, a1 and so on.
  void add_agents(int count, const resources& total) {
    for (int i = 0; i < count; ++i) {
      const agent_id id{"a" + std::to_string(agents.size())};
      agents[id] = total;
      attach(id);
    }
  }

  void attach(const agent_id& id) {
    std::erase_if(hoarded, [&](const auto& offer) {
      return offer.agent == id;
    });
    tell(agent_offerable{id, id.text(), agents.at(id), {}});
    for (const auto& [name, one] : tasks) {
      if (one.info.agent != id)
        continue;
      tell(used_added{one.info.framework, one.info.role, id, one.info.amount});
      if (one.preemptible)
        tell(to_allocation_change(one.info));
    }
  }

  void configure(role_configs configs) {
    roles = std::move(configs);
    tell(roles_configured{roles});
  }

  /// It subscribes at the next run(), so the caller can still change it.
  workload& add(const std::string& name, const std::string& role, int64_t size,
                uint32_t count) {
    joining_.insert(name);
    return workloads[name] = {{name, role, cpus(size), count}};
  }

  workload& add_batch(const std::string& name, const std::string& role,
                      int64_t size, uint32_t count, int32_t priority = 0) {
    auto& made = add(name, role, size, count);
    made.spec.preemptible = made.spec.packed = true;
    made.spec.priority = priority;
    return made;
  }

  workload& add_gang(const std::string& name, const std::string& role,
                     int64_t size, uint32_t count) {
    auto& made = add(name, role, size, count);
    made.spec.all_or_none = made.spec.packed = true;
    return made;
  }

  void restate(const workload& one) {
    if (one.states_demand)
      tell(to_allocation_change(
        demand_set{framework_id{one.spec.name}, one.spec}));
  }

  void fail_over() {
    planner = {};
    configure(roles);
    for (const auto& [id, total] : agents)
      attach(id);
    for (const auto& [name, one] : workloads)
      joining_.insert(name);
  }

  void run(duration time = {}) {
    for (const auto& name : std::exchange(joining_, {}))
      subscribe(workloads.at(name));
    for (auto until = now + time;;) {
      for (const auto& id : ends_.take_due(now))
        end(id);
      for (int plans = 0; plan(); ++plans)
        ASSERT_LT(plans, 1'000) << "the allocator spins";
      if (now == until)
        return;
      auto next = std::min({until, ends_.next().value_or(until),
                            planner.next_deadline().value_or(until)});
      ASSERT_GT(next, now);
      now = next;
      ++wakeups;
    }
  }

  /// The agent of each task of a workload.
  std::multiset<std::string> places(const std::string& name) const {
    std::multiset<std::string> found;
    for (const auto& [id, one] : tasks)
      if (one.info.framework.text() == name)
        found.insert(one.info.agent.text());
    return found;
  }

  size_t running(const std::string& name) const {
    return places(name).size();
  }

  allocation_planner planner;
  time_point now = time_point{} + std::chrono::hours{1};
  role_configs roles;
  std::map<agent_id, resources> agents;
  std::map<std::string, workload> workloads;
  std::map<task_id, task> tasks;
  std::vector<planned_offer> hoarded;
  std::vector<planned_preemption> victims;
  size_t wakeups = 0;
  std::function<void()> after_launches = [] {};

private:
  void subscribe(const workload& one) {
    auto preferences = std::make_shared<offer_preferences>();
    preferences->common.takes_revocable = one.takes_revocable;
    framework_active active{
      framework_id{one.spec.name}, {one.spec.role}, {}, false, preferences};
    if (one.states_demand && !one.takes_offers)
      active.suppressed_roles = active.roles;
    tell(active);
    restate(one);
  }

  void end(const task_id& id) {
    auto info = tasks.at(id).info;
    tell(used_released{info.framework, info.role, info.agent, info.amount});
    tell(to_allocation_change(
      preemptible_removed{info.framework, info.agent, id}));
    tasks.erase(id);
    if (auto& owner = workloads.at(info.framework.text()); info.ending) {
      ++owner.spec.count;
      restate(owner);
    }
  }

  void launch(workload& owner, const planned_offer& offer,
              const resources& amount) {
    auto& spec = owner.spec;
    const task_id id{spec.name + "." + std::to_string(owner.launched++)};
    const preemptible_set info{offer.framework,
                               offer.role,
                               offer.agent,
                               id,
                               amount,
                               spec.priority,
                               ++launches_,
                               grace,
                               spec.all_or_none ? "gang" : ""};
    tasks[id] = {info, spec.preemptible || offer.borrowed};
    tell(offered_used{offer.framework, offer.role, offer.agent, amount});
    if (tasks[id].preemptible)
      tell(to_allocation_change(info));
    // Tasks that start together do not end together, unless they are a gang.
    ends_.set(id,
              now + owner.run_time
                + owner.run_time * (spec.all_or_none ? 0 : launches_ % 7) / 9);
    --spec.count;
  }

  void answer(const planned_offer& offer) {
    auto& owner = workloads.at(offer.framework.text());
    EXPECT_TRUE(!offer.borrowed || owner.spec.preemptible
                || owner.takes_revocable);
    if (owner.answers == manner::hoards)
      return hoarded.push_back(offer);
    auto rest = offer.amount;
    while (owner.answers == manner::launches && owner.spec.count > 0) {
      auto amount = pick_from(rest, owner.spec.shape);
      if (!amount)
        break;
      launch(owner, offer, *amount);
      rest -= *amount;
    }
    offered_returned back{offer.framework, offer.role, offer.agent, rest, {}};
    if (rest == offer.amount)
      back.refuse_for = std::chrono::seconds{5};
    tell(back);
  }

  void preempt(const planned_preemption& victim) {
    auto& one = tasks.at(victim.task);
    EXPECT_TRUE(one.preemptible && !one.info.ending) << victim.task.text();
    one.info.ending = true;
    tell(to_allocation_change(one.info));
    ends_.set(victim.task,
              now + workloads.at(victim.framework.text()).stop_time);
    victims.push_back(victim);
  }

  void rescind(const planned_rescind& what) {
    std::erase_if(hoarded, [&](const planned_offer& one) {
      if (one.agent != what.agent || one.framework != what.framework)
        return false;
      tell(
        offered_returned{one.framework, one.role, one.agent, one.amount, {}});
      return true;
    });
  }

  /// Returns whether the allocator was told anything.
  bool plan() {
    auto offers = planner.plan(now);
    std::map<std::string, uint32_t> offered;
    for (const auto& offer : offers)
      offered[offer.framework.text()] += offer.demand_tasks;
    for (const auto& [name, count] : offered) {
      const auto& spec = workloads.at(name).spec;
      EXPECT_TRUE(spec.all_or_none ? count == spec.count : count <= spec.count)
        << name << " is offered " << count << " of " << spec.count;
    }
    for (const auto& offer : offers)
      answer(offer);
    for (const auto& [name, count] : offered)
      restate(workloads.at(name));
    if (!offers.empty())
      after_launches();
    auto decisions = planner.take_decisions();
    if (!decisions)
      return !offers.empty();
    for (const auto& one : decisions->statuses)
      workloads.at(one.demand.framework.text()).status = one;
    for (const auto& one : decisions->preemptions)
      preempt(one);
    for (const auto& one : decisions->rescinds)
      rescind(one);
    return !offers.empty() || !decisions->preemptions.empty()
           || !decisions->rescinds.empty();
  }

  std::set<std::string> joining_;
  deadline_queue<task_id> ends_;
  int64_t launches_ = 0;
};

} // namespace agora::test
