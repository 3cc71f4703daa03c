// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// The allocator's decisions: one event of a cluster at work, and the first
// plan of a cluster whose agents all come at once, as after a takeover.
#include "actors/allocator/allocation_planner.hpp"

#include <benchmark/benchmark.h>

#include <chrono>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace agora {
namespace {

using namespace std::chrono_literals;

const allocation_planner::time_point start{1h};

resources whole_agent() {
  return resources::of_milli(32'000, 64'000'000, 100'000'000);
}

agent_offerable agent(int64_t number) {
  auto id = std::to_string(number);
  return {agent_id{"agent-" + id}, "host-" + id, whole_agent(), {}, 1};
}

/// Frameworks share ten roles, as teams do.
framework_active framework(int64_t number) {
  return {framework_id{"framework-" + std::to_string(number)},
          {"role-" + std::to_string(number % 10)},
          {},
          false};
}

/// Each framework in a role of its own, in a tree of three levels. All roles
/// have a weight and a limit, every other one a guarantee, and every tenth
/// agent has a reservation. The limits add up to more than the cluster.
void share(allocation_planner& planner, int64_t agents, int64_t frameworks) {
  auto role_of = [](int64_t i) {
    return "org-" + std::to_string(i % 10) + "/team-" + std::to_string(i % 100)
           + "/role-" + std::to_string(i);
  };
  auto fair_cpus_milli = 32'000 * agents / frameworks;
  role_configs roles;
  for (int64_t i = 0; i < frameworks; ++i)
    roles[role_of(i)]
      = {1000 + i % 3 * 500,
         quantities{resources::of_milli(i % 2 * fair_cpus_milli / 2)},
         {{"cpus", fair_cpus_milli * (2 + i % 5) / 3}}};
  planner.apply(roles_configured{roles}, start);
  for (int64_t i = 0; i < frameworks; ++i) {
    auto one = framework(i);
    one.roles = {role_of(i)};
    planner.apply(one, start);
  }
  for (int64_t i = 0; i < agents; ++i) {
    auto one = agent(i);
    if (i % 10 == 0)
      one.total += *resources::of_milli(2000, 4'000'000)
                      .retagged([&](const resource_tag& tag) {
                        return tag.refined({role_of(i / 10 % frameworks)});
                      });
    planner.apply(one, start);
  }
}

allocation_planner cluster(const benchmark::State& state) {
  auto agents = state.range(0);
  auto frameworks = state.range(1);
  allocation_planner planner;
  if (state.range(2) != 0) {
    share(planner, agents, frameworks);
    return planner;
  }
  for (int64_t i = 0; i < frameworks; ++i)
    planner.apply(framework(i), start);
  for (int64_t i = 0; i < agents; ++i)
    planner.apply(agent(i), start);
  return planner;
}

// Agents and frameworks are known; none has been offered yet.
void full_cycle(benchmark::State& state) {
  size_t offers = 0;
  // Outside the loop, so that freeing the last one is not timed.
  std::optional<allocation_planner> planner;
  for (auto _ : state) {
    state.PauseTiming();
    planner.emplace(cluster(state));
    state.ResumeTiming();
    offers += planner->plan(start).size();
  }
  state.counters["offers"] = benchmark::Counter(
    static_cast<double>(offers), benchmark::Counter::kAvgIterations);
}
BENCHMARK(full_cycle)
  ->ArgNames({"agents", "frameworks", "quota"})
  ->Args({10'000, 10, 0})
  ->Args({10'000, 200, 0})
  ->Args({10'000, 1'000, 0})
  ->Args({10'000, 1'000, 1})
  ->Args({20'000, 2'000, 0})
  ->Unit(benchmark::kMillisecond);

/// A cluster in which everything is on offer, and what happens to the offers,
/// one after the other.
template <class Answer>
void answer_offers(benchmark::State& state, Answer answer) {
  auto planner = cluster(state);
  auto now = start;
  std::deque<planned_offer> offers;
  auto plan = [&] {
    for (auto& offer : planner.plan(now))
      offers.push_back(std::move(offer));
  };
  plan();
  for (auto _ : state) {
    now += 1us;
    if (offers.empty()) {
      now = *planner.next_deadline();
      plan();
    }
    auto offer = std::move(offers.front());
    offers.pop_front();
    answer(planner, offer, now);
    plan();
  }
}

// Half an offer is used by a task, the rest is offered again; then the task
// ends, and its half is offered, too.
void accept_and_end(benchmark::State& state) {
  auto most = resources::of_milli(16'000, 32'000'000, 50'000'000);
  answer_offers(state, [&](allocation_planner& planner,
                           const planned_offer& offer,
                           allocation_planner::time_point now) {
    auto half = offer.amount.intersected(most);
    auto rest = offer.amount;
    rest -= half;
    planner.apply(offered_used{offer.framework, offer.role, offer.agent, half},
                  now);
    planner.apply(
      offered_returned{offer.framework, offer.role, offer.agent, rest, {}},
      now);
    for (auto& other : planner.plan(now))
      planner.apply(
        offered_returned{
          other.framework, other.role, other.agent, other.amount, {}},
        now);
    planner.apply(used_released{offer.framework, offer.role, offer.agent, half},
                  now);
  });
}
BENCHMARK(accept_and_end)
  ->ArgNames({"agents", "frameworks", "quota"})
  ->Args({100, 10, 0})
  ->Args({10'000, 1'000, 0})
  ->Args({10'000, 1'000, 1});

// A filter keeps the agent from the framework that declined: another gets it.
void decline(benchmark::State& state) {
  answer_offers(state, [](allocation_planner& planner,
                          const planned_offer& offer,
                          allocation_planner::time_point now) {
    planner.apply(offered_returned{offer.framework, offer.role, offer.agent,
                                   offer.amount, 1ms},
                  now);
  });
}
BENCHMARK(decline)
  ->ArgNames({"agents", "frameworks", "quota"})
  ->Args({100, 10, 0})
  ->Args({10'000, 1'000, 0})
  ->Args({10'000, 1'000, 1});

// Every agent is full with ten preemptible tasks of scattered ages. A new
// demand needs three of them to end.
void preempt(benchmark::State& state) {
  const auto task = resources::of_milli(3'200, 6'400'000);
  const framework_id batch{"batch"};
  const framework_id services{"services"};
  allocation_planner planner;
  if (state.range(1) != 0)
    planner.apply(roles_configured{{{"web", {1000, quantities{task}}}}}, start);
  planner.apply(framework_active{services, {"web"}, {"web"}}, start);
  for (int64_t i = 0; i < state.range(0); ++i) {
    auto one = agent(i);
    planner.apply(one, start);
    for (auto n = 10 * i; n < 10 * i + 10; ++n) {
      planner.apply(used_added{batch, "batch", one.agent, task}, start);
      planner.apply(to_allocation_change(preemptible_set{
                      batch, "batch", one.agent, task_id{std::to_string(n)},
                      task, 0, n * 7'919 % 100'003}),
                    start);
    }
  }
  planner.plan(start);
  size_t victims = 0;
  for (auto _ : state) {
    demand_spec spec{std::to_string(victims), "web",
                     resources::of_milli(9'600, 1'000'000)};
    planner.apply(to_allocation_change(demand_set{services, spec}), start);
    planner.plan(start);
    victims += planner.take_decisions()->preemptions.size();
  }
  state.counters["victims"] = benchmark::Counter(
    static_cast<double>(victims), benchmark::Counter::kAvgIterations);
}
BENCHMARK(preempt)
  ->ArgNames({"agents", "quota"})
  ->Args({10'000, 0})
  ->Args({10'000, 1})
  ->Iterations(50)
  ->Unit(benchmark::kMillisecond);

// Demands wait for whole agents, a thousand of each framework. Every 10 ms a
// small task ends and another starts.
void waiting_demands(benchmark::State& state) {
  constexpr int64_t agents = 10'000;
  const auto task = resources::of_milli(1'000);
  const framework_id other{"other"};
  allocation_planner planner;
  for (int64_t i = 0; i < agents; ++i) {
    planner.apply(agent(i), start);
    planner.apply(used_added{other, "*", agent(i).agent, task}, start);
  }
  for (int64_t i = 0; i < state.range(0); ++i) {
    auto owner = framework(i / 1'000);
    owner.suppressed_roles = owner.roles;
    if (i % 1'000 == 0)
      planner.apply(owner, start);
    demand_spec spec{std::to_string(i), owner.roles[0], whole_agent(), 2};
    spec.all_or_none = state.range(1) != 0;
    planner.apply(to_allocation_change(demand_set{owner.framework, spec}), start);
  }
  auto now = start;
  for (auto _ : state) {
    planner.apply(used_released{other, "*", agent(0).agent, task}, now);
    planner.apply(used_added{other, "*", agent(0).agent, task}, now);
    planner.plan(now += 10ms);
    planner.take_decisions();
  }
}
BENCHMARK(waiting_demands)
  ->ArgNames({"demands", "gangs"})
  ->ArgsProduct({{1'000, 5'000}, {0, 1}})
#ifdef __OPTIMIZE__
  ->Iterations(1'500)
#else // Under a sanitizer, that many take ten minutes.
  ->Iterations(15)
#endif
  ->Unit(benchmark::kMillisecond);

} // namespace
} // namespace agora
