// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/demands/demand_codec.hpp"

#include "actors/master/announcements/agent_features.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/placement/constraint_matcher.hpp"
#include "runtime/placement/demand_needs.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/validation/agent_needs.hpp"
#include "runtime/validation/demand_limits.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "storage/cluster/access/task_policies.hpp"

#include <algorithm>
#include <charconv>

namespace agora {

namespace {

using demand_constraint = v1::Demand::Constraint;

status bad_demand(std::string text) {
  return fail(errc::invalid_argument, std::move(text));
}

/// 0 if the value is no number.
uint32_t number_in(const demand_constraint& constraint) {
  uint32_t number = 0;
  const auto& text = constraint.value();
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

status check_constraint(const demand_constraint& one) {
  if (one.field().empty() || one.kind() == demand_constraint::UNKNOWN)
    return bad_demand("a constraint needs a field and a kind");
  if (one.kind() == demand_constraint::MAX_PER && number_in(one) == 0)
    return bad_demand("MAX_PER needs a positive number");
  if (one.kind() == demand_constraint::LIKE
      || one.kind() == demand_constraint::UNLIKE)
    if (auto pattern = compile_pattern(one.value()); !pattern)
      return bad_demand("a constraint's pattern: " + text_of(pattern.error()));
  return {};
}

status check_demand_form(const v1::Demand& demand) {
  constexpr int constraints_limit = 100;
  constexpr size_t name_bytes = 1024;
  constexpr size_t needs_bytes = size_t{16} << 10;
  if (demand.ByteSizeLong() > demand_bytes_limit
      || demand.needs().ByteSizeLong() > needs_bytes)
    return bad_demand("a demand has at most 1 MiB, and its needs 16 KiB");
  for (const auto* text : {&demand.name(), &demand.label()})
    if (text->empty() || text->size() > name_bytes
        || std::ranges::any_of(*text, [](unsigned char c) {
             return c < ' ' || c == 0x7f;
           }))
      return bad_demand(
        "name and label have 1 to 1024 bytes, without control characters");
  if (demand.count() == 0 || demand.any_ports() > UINT16_MAX)
    return bad_demand("count must be positive, and any_ports at most 65535");
  if (demand.all_or_none() && demand.count() > gang_size_limit)
    return bad_demand("a gang has at most 256 tasks");
  if (demand.constraints_size() > constraints_limit)
    return bad_demand("a demand has at most 100 constraints");
  for (const auto& one : demand.constraints())
    if (auto bad = check_constraint(one))
      return bad;
  return check_role_path(demand.role());
}

/// How many tasks a value of the field may have; 0 if they are not counted.
uint32_t tasks_per_value(const demand_constraint& one,
                         const v1::Demand& demand) {
  auto number = number_in(one);
  if (one.kind() == demand_constraint::UNIQUE)
    return 1;
  if (one.kind() == demand_constraint::MAX_PER)
    return number;
  if (one.kind() != demand_constraint::GROUP_BY)
    return 0;
  if (number == 0)
    return UINT32_MAX;
  // The smallest groups grow first, one task at a time.
  uint32_t least
    = one.peers().size() < number ? 0 : UINT32_MAX - gang_size_limit;
  for (const auto& peers : one.peers())
    least = std::min(least, peers.second);
  return least + 1 + (demand.all_or_none() ? (demand.count() - 1) / number : 0);
}

/// Keeps the tasks of one demand from breaking a constraint among themselves.
void limit_spread(const demand_constraint& one, const v1::Demand& demand,
                  demand_spec& spec) {
  using selector = v1::scheduler::AttributeConstraint::Selector;
  if (lists_replicas(one)) {
    auto& replicas = spec.replicas.emplace();
    for (const auto& peers : one.peers())
      replicas[agent_id{peers.first}] = peers.second;
    return;
  }
  // The first task decides where the others may go.
  if (one.kind() == demand_constraint::CLUSTER && one.value().empty()
      && one.peers().empty() && !demand.all_or_none())
    spec.count = 1;
  spread_limit limit{{}, tasks_per_value(one, demand)};
  if (limit.tasks_per_value == 0 || one.field() == "@architecture"
      || one.field() == "@cgroups")
    return;
  if (one.field() == "hostname" || one.field() == "@hostname")
    limit.selector.set_pseudoattribute_type(selector::HOSTNAME);
  else if (one.field() == "@zone" || one.field() == "@region")
    limit.selector.set_pseudoattribute_type(
      one.field() == "@zone" ? selector::ZONE : selector::REGION);
  else
    limit.selector.set_attribute_name(one.field());
  for (const auto& peers : one.peers())
    limit.running[peers.first] = peers.second;
  limit.balances = one.kind() == demand_constraint::GROUP_BY;
  spec.spread_limits.push_back(std::move(limit));
}

/// demand_spec::allows.
class demand_agent_filter {
public:
  demand_agent_filter(const v1::Demand& demand, feature_view features)
    : matcher_(demand),
      features_(std::move(features)),
      needs_(read_agent_needs(demand.needs())) {
    for (const auto& id : demand.only_agents())
      only_.insert(id_of<agent_id>(id));
    for (const auto& id : demand.excluded_agents())
      excluded_.insert(id_of<agent_id>(id));
  }

  bool operator()(const agent_id& agent, const std::string&,
                  const agent_traits* traits) {
    return (only_.empty() || only_.contains(agent))
           && !excluded_.contains(agent) && traits != nullptr && traits->profile
           && matcher_.first_violated(traits->profile->place) < 0
           && meets_needs(traits->profile->support);
  }

private:
  bool meets_needs(const std::string& support) {
    constexpr size_t verdicts_limit = 32;
    if (auto known = verdicts_.find(support); known != verdicts_.end())
      return known->second;
    if (verdicts_.size() == verdicts_limit)
      verdicts_.clear();
    session::IsolationSupport parsed;
    parsed.ParseFromString(support);
    return verdicts_[support] = needs_.unmet_by(features_.of(parsed)).empty();
  }

  placement_rules::constraint_matcher matcher_;
  feature_view features_;
  agent_needs needs_;
  std::set<agent_id> only_;
  std::set<agent_id> excluded_;
  /// By agent_profile::support, which most agents have in common.
  std::map<std::string, bool> verdicts_;
};

/// What a demand asks of an agent beyond resources.
std::string conditions_of(const v1::Demand& demand) {
  constexpr size_t bytes_limit = 500;
  std::vector<std::string> all;
  for (const auto& one : demand.constraints())
    if (!lists_replicas(one))
      all.push_back("the constraint " + one.field() + ":"
                    + v1::Demand::Constraint::Kind_Name(one.kind())
                    + (one.value().empty() ? "" : ":" + one.value()));
  auto add = [&](const std::string& what, const auto& names) {
    for (const auto& name : names)
      // Nearly every task needs this one.
      if (name != default_user_feature)
        all.push_back(what + name);
  };
  add("the user ", demand.needs().users());
  add("the network ", demand.needs().networks());
  add("the seccomp profile ", demand.needs().seccomp_profiles());
  add("another architecture than ", demand.needs().wrong_architectures());
  add("the feature ", demand.needs().features());
  return valid_utf8(join_words(all, ", ").substr(0, bytes_limit));
}

v1::DemandStatus::State state_of_phase(demand_phase phase) {
  switch (phase) {
    case demand_phase::never_fits:
      return v1::DemandStatus::NEVER_FITS;
    case demand_phase::holding:
      return v1::DemandStatus::HOLDING;
    case demand_phase::preempting:
      return v1::DemandStatus::PREEMPTING;
    case demand_phase::offered:
      return v1::DemandStatus::OFFERED;
    case demand_phase::waiting:
      break;
  }
  return v1::DemandStatus::WAITING;
}

} // namespace

result<demand_spec> read_demand(const master_context& context,
                                const v1::FrameworkInfo& framework,
                                v1::Demand& demand) {
  if (demand.role().empty()) {
    auto roles = roles_of(framework);
    if (roles.size() != 1)
      return bad_demand("role is needed unless the framework has exactly one");
    demand.set_role(roles.front());
  }
  if (demand.label().empty())
    demand.set_label(demand.name());
  if (auto bad = check_demand_form(demand))
    return bad;
  if (auto bad
      = check_priority(context.state, demand.role(), demand.priority()))
    return bad;
  auto shape = resources_from_wire(demand.resources());
  if (!shape)
    return std::move(shape.error());
  if (shape->scalars().empty() || shape->has_tags())
    return bad_demand(
      "resources must have a scalar, and no reservations or volumes");
  demand_spec spec{demand.name(), demand.role(), std::move(*shape)};
  spec.count = demand.count();
  spec.any_ports = demand.any_ports();
  spec.priority = demand.priority();
  spec.preemptible = demand.preemptible();
  spec.all_or_none = demand.all_or_none();
  spec.packed = demand.packed();
  spec.accepted_roles.insert(demand.accepted_roles().begin(),
                             demand.accepted_roles().end());
  for (const auto& one : demand.constraints())
    limit_spread(one, demand, spec);
  if (!demand.constraints().empty() || demand.has_needs()
      || !demand.home_region().empty() || !demand.only_agents().empty()
      || !demand.excluded_agents().empty())
    spec.allows
      = demand_agent_filter{demand, {context, framework, demand.role()}};
  spec.conditions = conditions_of(demand);
  return spec;
}

v1::DemandStatus status_to_wire(const demand_status& from) {
  v1::DemandStatus to;
  to.set_name(from.demand.name);
  to.set_state(state_of_phase(from.phase));
  to.set_message(from.message);
  to.set_held(from.held);
  to.set_victims(from.victims);
  if (!from.code.empty())
    to.set_code(from.code);
  return to;
}

void omit_common_features(const master_context& context,
                          const framework_id& framework,
                          const v1::Demand& demand, v1::DemandStatus& news) {
  constexpr size_t compared_agents_limit = 100;
  if (news.state() != v1::DemandStatus::NEVER_FITS
      || demand.needs().features().empty()
      || context.state.agent_count() > compared_agents_limit)
    return;
  const auto* owner = context.state.find_framework(framework);
  auto listed = conditions_of(demand);
  if (owner == nullptr || listed.empty() || !news.message().ends_with(listed))
    return;
  const feature_view view{context, owner->info, demand.role()};
  std::map<std::string, v1::AgentFeatures> by_support;
  context.state.for_each_agent([&](const agent_record& agent) {
    if (const auto& support = context.agents.of(agent.id).isolation)
      if (auto [entry, is_new]
          = by_support.try_emplace(support->SerializeAsString());
          is_new)
        entry->second = view.of(*support);
    return true;
  });
  auto rest = demand;
  rest.mutable_needs()->clear_features();
  for (const auto& name : demand.needs().features()) {
    agent_needs one;
    one.features.insert(name);
    if (std::ranges::any_of(by_support, [&](const auto& entry) {
          return !one.unmet_by(entry.second).empty();
        }))
      rest.mutable_needs()->add_features(name);
  }
  if (auto shorter = conditions_of(rest); !shorter.empty())
    news.mutable_message()->replace(news.message().size() - listed.size(),
                                    listed.size(), shorter);
}

} // namespace agora
