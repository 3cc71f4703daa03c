// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/drill/cluster_copy.hpp"

#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/planning/agent_fit.hpp"
#include "runtime/resources/role_name.hpp"
#include "storage/cluster/format/record_codec.hpp"

#include <algorithm>

namespace agora::drill {

namespace {

kit::task_needs needs_in(const v1::Demand& demand) {
  kit::task_needs needs;
  auto shape = amount_of(demand.resources());
  for (size_t i = 0; i < needs.scalars.size(); ++i)
    needs.scalars.at(i) = shape.scalar(kit::scalar_names.at(i)).milli();
  needs.ports.resize(std::min<size_t>(demand.any_ports(), UINT16_MAX));
  for (const auto& one : demand.resources())
    for (const auto& range : one.ranges().range())
      for (auto port = range.begin(); port <= range.end() && port <= UINT16_MAX;
           ++port)
        needs.ports.push_back(static_cast<uint32_t>(port));
  needs.accepted_roles.assign(demand.accepted_roles().begin(),
                              demand.accepted_roles().end());
  return needs;
}

} // namespace

cluster_copy::cluster_copy(const listings& from) : listed(from) {
  std::unordered_map<std::string, size_t> kinds;
  for (const auto& one : from.agents.agents()) {
    const auto& support = one.isolation();
    agent_by_id_[one.info().id().value()] = agents.size();
    first_alike_.push_back(
      kinds.try_emplace(stable_bytes(support), agents.size()).first->second);
    auto& agent = agents.emplace_back(copied_agent{&one, place_of(one)});
    agent.is_attached = one.state() == "attached";
    agent.use.active = !one.has_problem() && !one.has_maintenance();
  }
  for (const auto& one : from.frameworks.frameworks())
    if (auto own = from.workloads.find(one.info().id().value());
        own != from.workloads.end())
      for (const auto& app : own->second.apps())
        add_app(one, app);
  for (auto& agent : agents)
    add_holdings(agent);
  for (const auto& one : from.roles.roles()) {
    auto guarantees = quantities_from_wire(one.guarantees());
    auto limits = limits_from_wire(one.limits());
    if (guarantees && limits)
      roles[one.name()] = {.guarantees = *guarantees,
                           .limits = *limits,
                           .is_for_scheduler = is_scheduler_role(one.name())};
  }
}

void cluster_copy::add_app(const session::FrameworkSummary& framework,
                           const Workload::App& app) {
  copied_app made{&app, &framework, needs_in(app.demand())};
  for (const auto& id : app.agents())
    if (auto found = agent_by_id_.find(id); found != agent_by_id_.end())
      made.agents.push_back(found->second);
  for (const auto& id : app.instances())
    app_by_instance_[framework.info().id().value() + id] = apps.size();
  made.is_able = &able_agents(made);
  for (const auto& one : app.demand().constraints())
    made.values.push_back(&values_of(one.field()));
  apps.push_back(std::move(made));
}

void cluster_copy::add_holdings(copied_agent& agent) const {
  const auto& holdings = agent.listed->holdings();
  auto& use = agent.use;
  use.total = amount_of(agent.listed->total());
  auto rest = amount_of(agent.listed->used()).intersected(use.total);
  agent.free = use.total.minus_saturated(rest);
  std::map<std::string, resources> firm;
  for (const auto& sum : holdings.sums())
    firm[sum.role()].add(amount_of(sum.resources()));
  std::string last;
  for (const auto& task : holdings.preemptible()) {
    // The end of a task frees no lent room and no shared volume.
    auto amount = amount_of(task.resources()).intersected(rest);
    rest -= amount;
    firm[task.role()] = firm[task.role()].minus_saturated(amount);
    auto instance
      = task.framework_id() + service::parse_task_id(task.task_id()).instance;
    auto app = app_by_instance_.find(instance);
    if (app == app_by_instance_.end())
      agent.victims.push_back({task.role(), task.priority(), amount});
    else if (std::exchange(last, instance) == instance)
      agent.victims.back().amount += amount;
    else
      agent.victims.push_back(
        {task.role(), task.priority(), amount, app->second});
  }
  std::ranges::stable_sort(agent.victims, {}, &copied_victim::priority);
  for (auto& [role, amount] : firm) {
    rest = rest.minus_saturated(amount);
    use.parts.push_back({role, demands::use_kind::firm, std::move(amount)});
  }
  // A tenant does not see who has this.
  use.parts.push_back({"", demands::use_kind::firm, std::move(rest)});
}

const std::vector<bool>& cluster_copy::able_agents(const copied_app& app) {
  const auto& wire = app.listed->demand().needs();
  const auto& owner = *app.framework;
  auto& able = able_[owner.info().id().value() + wire.SerializeAsString()];
  if (!able.empty())
    return able;
  for (auto first : first_alike_)
    able.push_back(first < able.size()
                     ? able[first]
                     : is_able_to_run(*agents[first].listed, owner, wire));
  return able;
}

const std::vector<size_t>& cluster_copy::values_of(const std::string& field) {
  auto& values = values_[field];
  std::map<std::optional<std::string>, size_t> numbers;
  for (auto i = values.size(); i < agents.size(); ++i)
    values.push_back(
      numbers.try_emplace(placement_rules::field_of(agents[i].place, field), i)
        .first->second);
  return values;
}

} // namespace agora::drill
