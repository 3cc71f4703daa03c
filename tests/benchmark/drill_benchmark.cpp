// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// A drill without its requests: one of three racks is lost. Each agent runs ten
// instances, and each app has ten.
#include "actors/planning/drill/drill_report.hpp"
#include "runtime/resources/attributes.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"

#include <benchmark/benchmark.h>

namespace agora::drill {
namespace {

listings make_listings(int64_t agents, int64_t cpus, int64_t per_rack) {
  auto wire = [](const std::string& text) {
    return resources_to_wire(*parse_resources(text));
  };
  listings seen;
  seen.frameworks.add_frameworks();
  auto& role = *seen.roles.add_roles();
  role.set_name("shop");
  (*role.mutable_limits())["cpus"] = 1e6;
  for (int64_t i = 0; i < agents; ++i) {
    auto& agent = *seen.agents.add_agents();
    agent.mutable_info()->mutable_id()->set_value(std::to_string(i));
    *agent.mutable_info()->mutable_attributes()
      = *parse_attributes("rack:r" + std::to_string(i % 3));
    agent.set_state("attached");
    *agent.mutable_total()
      = wire("ports:[1-1000];cpus:" + std::to_string(cpus));
    auto& sum = *agent.mutable_holdings()->add_sums();
    sum.set_role("shop");
    *sum.mutable_resources() = *agent.mutable_used()
      = wire("ports:[1-10];cpus:10");
    auto& app = *seen.workloads[""].add_apps();
    auto& demand = *app.mutable_demand();
    demand.set_role("shop");
    demand.set_count(10);
    demand.set_any_ports(1);
    *demand.mutable_resources() = wire("cpus:1");
    auto& rule = *demand.add_constraints();
    rule.set_field("rack");
    rule.set_kind(v1::Demand::Constraint::MAX_PER);
    rule.set_value(std::to_string(per_rack));
    for (int64_t next = 0; next < demand.count(); ++next)
      app.add_agents(std::to_string((i + next) % agents));
  }
  return seen;
}

void lose_rack(benchmark::State& state) {
  auto seen = make_listings(state.range(0), state.range(1), state.range(2));
  while (state.KeepRunning()) {
    const cluster_copy cluster{seen};
    auto what = present(cluster);
    if (lose_agents(cluster, "rack", "r0", what))
      state.SkipWithError("there is no such rack");
    state.counters["short"] = static_cast<double>(std::ranges::count(
      run_drill(cluster, what).apps(), Outcome::SHORT, &Outcome::verdict));
  }
}

BENCHMARK(lose_rack)
  ->Args({30, 20, 10})
  ->Iterations(1)
  ->Unit(benchmark::kMillisecond);
// All fits; the cpus run out; the constraints refuse.
BENCHMARK(lose_rack)
  ->Name("full_drill")
  ->ArgNames({"agents", "cpus", "per_rack"})
  ->Args({10'000, 20, 10})
  ->Args({10'000, 12, 10})
  ->Args({10'000, 20, 4})
  ->Iterations(1)
  ->Unit(benchmark::kMillisecond);

} // namespace
} // namespace agora::drill
