// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-replay/packing_replay.hpp"

#include "actors/allocator/allocation_planner.hpp"

#include <algorithm>

namespace agora::load {

namespace {

bool has_wanted_model(const gpu_record& node, const gpu_record& task) {
  return task.models.empty()
         || std::ranges::find_first_of(node.models, task.models)
              != node.models.end();
}

} // namespace

packing_outcome replay_packing(const std::vector<gpu_record>& nodes,
                               const std::vector<gpu_record>& tasks) {
  const framework_id framework{"replay"};
  allocation_planner planner;
  planner.apply(framework_active{framework, {"*"}, {"*"}}, {});
  for (size_t i = 0; i < nodes.size(); ++i)
    planner.apply(
      agent_offerable{agent_id{std::to_string(i)}, "", nodes[i].amount, {}},
      {});
  packing_outcome outcome;
  for (const auto& task : tasks) {
    demand_spec spec{"task", "*", task.amount};
    spec.packed = true;
    spec.allows = [&](const agent_id& agent, const auto&, const auto*) {
      return has_wanted_model(nodes[std::stoul(agent.text())], task);
    };
    planner.apply(to_allocation_change(demand_set{framework, spec}), {});
    for (const auto& offer : planner.plan({})) {
      planner.apply(offered_used{framework, "*", offer.agent, task.amount}, {});
      outcome.used += task.amount;
      ++outcome.tasks;
    }
    planner.take_decisions();
    planner.apply(to_allocation_change(demand_withdrawn{{framework, "task"}}),
                  {});
  }
  return outcome;
}

packing_outcome pack_best_fit(const std::vector<gpu_record>& nodes,
                              const std::vector<gpu_record>& tasks) {
  auto largest = resources{};
  for (const auto& node : nodes)
    largest += node.amount.minus_saturated(largest);
  auto size_of = [&](const gpu_record& node) {
    double sum = 0;
    for (const auto* name : {"cpus", "gpus"})
      if (auto whole = largest.scalar(name).milli(); whole > 0)
        sum += resource_share{node.amount.scalar(name).milli(), whole}
                 .to_double();
    return sum;
  };
  std::multimap<double, gpu_record> left;
  for (const auto& node : nodes)
    left.emplace(size_of(node), node);
  packing_outcome outcome;
  for (const auto& task : tasks) {
    auto best = std::ranges::find_if(left, [&](const auto& node) {
      return node.second.amount.contains(task.amount)
             && has_wanted_model(node.second, task);
    });
    if (best == left.end())
      continue;
    auto node = left.extract(best);
    node.mapped().amount -= task.amount;
    node.key() = size_of(node.mapped());
    left.insert(std::move(node));
    outcome.used += task.amount;
    ++outcome.tasks;
  }
  return outcome;
}

} // namespace agora::load
