// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/drill/drill_report.hpp"

#include "runtime/base/words.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora::drill {

namespace {

constexpr size_t orders_limit = 500;
/// The agents and instances of all orders together.
constexpr size_t orders_budget = 50'000;

std::string some_of(const std::set<std::string>& names) {
  constexpr size_t shown_limit = 20;
  std::vector<std::string> shown{names.begin(), names.end()};
  if (shown.size() > shown_limit) {
    shown.resize(shown_limit);
    shown.emplace_back("...");
  }
  return join_words(shown, ", ");
}

std::string name_of(const session::FrameworkSummary& framework) {
  return framework.has_lineage() ? framework.lineage().path()
                                 : framework.info().name();
}

Outcome outcome_of(const cluster_copy& cluster, const copied_app& app,
                   const recovery& worst, size_t most) {
  Outcome out;
  out.set_id(app.listed->demand().label());
  out.set_owner(name_of(*app.framework));
  out.set_wanted(app.listed->is_daemon()
                   ? app.agents.size() - (most > 0 ? worst.awaited.size() : 0)
                   : app.listed->demand().count());
  out.set_before(std::ranges::count_if(app.agents, [&](size_t agent) {
    return cluster.agents[agent].is_attached;
  }));
  out.set_left(worst.kept.size());
  out.set_least(worst.count());
  out.set_most(most);
  for (auto agent : worst.added)
    out.add_hosts(cluster.agents[agent].place.hostname());
  if (out.least() >= out.wanted()) {
    out.set_verdict(out.left() == 0 && out.before() > 0 ? Outcome::INTERRUPTED
                                                        : Outcome::FINE);
    return out;
  }
  out.set_verdict(most == 0             ? Outcome::DOWN
                  : most < out.wanted() ? Outcome::SHORT
                                        : Outcome::AT_RISK);
  out.set_waits(!worst.awaited.empty());
  out.set_reason(
    (out.least() >= out.before() ? "already: " : "")
    + (worst.reason.empty() ? "a drill places no volumes" : worst.reason));
  return out;
}

void add_foreign_tasks(const cluster_copy& cluster, const scenario& what,
                       Report& out) {
  std::map<std::string, int64_t> tasks;
  int64_t hidden = 0;
  for (size_t i = 0; i < cluster.agents.size(); ++i) {
    const auto& agent = *cluster.agents[i].listed;
    if (!what.is_lost[i])
      continue;
    out.add_lost_agents(agent.info().id().value());
    hidden += cluster.agents[i].is_attached ? agent.tasks() : 0;
    for (const auto& sum : agent.holdings().sums())
      tasks[sum.framework_id()] += sum.tasks();
  }
  auto add = [&](const std::string& whose, int64_t count) {
    if (count > 0)
      out.add_unjudged(fmt::format(
        "{} lost task{} of {}; a replacement would compete for the same room",
        count, count == 1 ? "" : "s", whose));
  };
  for (const auto& one : cluster.listed.frameworks.frameworks()) {
    const auto& id = one.info().id().value();
    hidden -= tasks[id];
    if (!cluster.listed.workloads.contains(id))
      add("framework " + name_of(one), tasks[id]);
  }
  add("frameworks outside this tenant", hidden);
}

void add_unsettled(const cluster_copy& cluster, Report& out) {
  std::set<std::string> absent;
  for (const auto& agent : cluster.agents)
    if (!agent.is_attached)
      absent.insert(agent.place.hostname());
  if (!absent.empty())
    out.add_unjudged("agents that are not attached, which count as lost: "
                     + some_of(absent));
  std::set<std::string> asleep;
  for (const auto& [framework, own] : cluster.listed.workloads)
    asleep.insert(own.asleep().begin(), own.asleep().end());
  if (!asleep.empty())
    out.add_unjudged("whether sleeping apps could wake: " + some_of(asleep));
  std::set<std::string> upgrading;
  for (const auto& app : cluster.apps)
    if (app.listed->is_upgrading())
      upgrading.insert(app.listed->demand().label());
  if (!upgrading.empty())
    out.add_unjudged("upgrades, whose instances all count as the new version: "
                     + some_of(upgrading));
}

void add_exceeded_limits(const cluster_copy& cluster, const scenario& what,
                         Report& out) {
  for (const auto& role : cluster.listed.roles.roles())
    if (auto config = what.roles.find(role.name());
        config != what.roles.end()
        && config->second != cluster.roles.at(role.name()))
      for (const auto& [name, milli] : config->second.limits) {
        auto limit = scalar_amount::of_milli(milli).to_double();
        if (auto used = role.consumed().find(name);
            used != role.consumed().end() && used->second > limit)
          out.add_problems(fmt::format(
            "role {} consumes {} {} now, above the limit of {}: no task starts "
            "until it is below",
            role.name(), used->second, name, limit));
      }
}

} // namespace

status lose_agents(const cluster_copy& cluster, const std::string& field,
                   const std::string& value, scenario& what) {
  std::set<std::string> fields{"hostname"};
  std::set<std::string> values;
  for (size_t i = 0; i < cluster.agents.size(); ++i) {
    const auto& place = cluster.agents[i].place;
    for (const auto& attribute : place.attributes())
      fields.insert(attribute.name());
    if (place.domain().has_fault_domain())
      fields.insert({"@region", "@zone"});
    if (auto own = placement_rules::field_of(place, field))
      if (*values.insert(*own).first == value)
        what.is_lost[i] = true;
  }
  if (values.contains(value))
    return {};
  if (values.empty() && fields.contains("@" + field))
    return lose_agents(cluster, "@" + field, value, what);
  return fail(errc::not_found,
              values.empty()
                ? fmt::format("no agent has the attribute {}; there are: {}",
                              quoted_excerpt(field), some_of(fields))
                : fmt::format("no agent's {} is {}; there are: {}", field,
                              quoted_excerpt(value), some_of(values)));
}

status change_quota(const cluster_copy& cluster,
                    const session::SetQuota& change, scenario& what) {
  auto role = what.roles.find(change.role());
  if (role == what.roles.end() || change.role() == "*")
    return fail(errc::not_found,
                quoted_excerpt(change.role())
                  + " is no role that can have a quota; see `agora roles`");
  for (const auto* amounts : {&change.guarantees(), &change.limits()})
    for (const auto& one : *amounts)
      if (std::ranges::none_of(cluster.agents, [&](const auto& agent) {
            return agent.use.total.find(one.first).has_value();
          }))
        return fail(errc::not_found, "no agent has the resource " + one.first);
  auto guarantees = quantities_from_wire(change.guarantees());
  auto limits = limits_from_wire(change.limits());
  if (!guarantees || !limits)
    return guarantees ? limits.error() : guarantees.error();
  auto& config = role->second;
  if (!change.keep_guarantees())
    config.guarantees = *guarantees;
  if (!change.keep_limits())
    config.limits = *limits;
  for (const auto& [name, limit] : config.limits)
    if (config.guarantees.milli(name) > limit)
      return fail(errc::invalid_config,
                  "the guarantee of " + name + " would exceed its limit");
  return {};
}

Report run_drill(const cluster_copy& cluster, const scenario& what) {
  auto worst = plan_recovery(cluster, what, 0);
  auto size = cluster.agents.size() + 1;
  std::vector<size_t> most;
  for (const auto& app : worst.apps)
    size += 1 + most.emplace_back(app.count());
  Report out;
  out.set_orders(std::clamp<size_t>(orders_budget / size, 1, orders_limit));
  for (uint32_t order = 1; order < out.orders(); ++order) {
    auto plan = plan_recovery(cluster, what, order);
    worst.other_victims = std::max(worst.other_victims, plan.other_victims);
    for (size_t i = 0; i < most.size(); ++i) {
      most[i] = std::max(most[i], plan.apps[i].count());
      if (plan.apps[i].count() < worst.apps[i].count())
        worst.apps[i] = std::move(plan.apps[i]);
    }
  }
  for (size_t i = 0; i < most.size(); ++i)
    if (auto one = outcome_of(cluster, cluster.apps[i], worst.apps[i], most[i]);
        one.left() < std::max(one.before(), one.wanted()))
      *out.add_apps() = std::move(one);
  std::stable_sort(out.mutable_apps()->pointer_begin(),
                   out.mutable_apps()->pointer_end(),
                   [](const auto* left, const auto* right) {
                     return left->verdict() < right->verdict();
                   });
  out.set_unaffected(most.size() - out.apps_size());
  add_exceeded_limits(cluster, what, out);
  add_foreign_tasks(cluster, what, out);
  add_unsettled(cluster, out);
  if (worst.other_victims > 0)
    out.add_unjudged(fmt::format(
      "tasks of jobs and other frameworks that are preempted: up to {}",
      worst.other_victims));
  if (worst.is_tight && out.orders() < orders_limit)
    out.add_unjudged(fmt::format("which apps get scarce room: at this size, "
                                 "the drill tries only {} of its "
                                 "{} orders of offers",
                                 out.orders(), orders_limit));
  return out;
}

} // namespace agora::drill
