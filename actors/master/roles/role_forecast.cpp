// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/roles/role_forecast.hpp"

#include "actors/master/offers/task_validator.hpp"
#include "runtime/resources/role_name.hpp"
#include "storage/cluster/rules/role_rules.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <vector>

namespace agora {

namespace {

/// One resource, divided down the tree of roles by weighted max-min fairness.
class fair_division {
public:
  /// @param claimants Roles that want resources for themselves.
  fair_division(const role_configs& configs,
                const std::set<std::string>& claimants,
                const std::string& resource, double total)
    : configs_(configs),
      claimants_(claimants),
      resource_(resource),
      guarantees_(effective_guarantees(configs)),
      total_(total) {
    for (std::string_view role : claimants)
      for (; !role.empty(); role = parent_role(role))
        children_[std::string{parent_role(role)}].emplace(role);
    divide("", total);
  }

  std::map<std::string, double> parts;

private:
  struct claim {
    std::string role;
    double weight;
    double least;
    double most;
  };

  claim claim_of(const std::string& role) {
    claim made{role, 1, static_cast<double>(guarantees_[role].milli(resource_)),
               claimants_.contains(role) ? total_ : 0};
    for (const auto& child : children_[role])
      made.most += claim_of(child).most;
    if (auto config = configs_.find(role); config != configs_.end()) {
      made.weight = static_cast<double>(config->second.weight_milli) / 1000;
      if (auto limit = config->second.limits.find(resource_);
          limit != config->second.limits.end())
        made.most = std::min(made.most, static_cast<double>(limit->second));
    }
    made.most = std::max(made.most, made.least);
    return made;
  }

  void divide(const std::string& role, double amount) {
    parts[role] = amount;
    std::vector<claim> claims;
    for (const auto& child : children_[role])
      claims.push_back(claim_of(child));
    if (claimants_.contains(role))
      claims.push_back({"", 1, 0, amount});
    auto sum_at = [&](double level) {
      double sum = 0;
      for (const auto& one : claims)
        sum += std::clamp(level * one.weight, one.least, one.most);
      return sum;
    };
    // The amount per weight at which the claims use up what there is.
    double low = 0;
    auto high = amount * 1000;
    for (int step = 0; step < 100; ++step) {
      auto middle = (low + high) / 2;
      (sum_at(middle) > amount ? high : low) = middle;
    }
    // Forced guarantees may be more than there is.
    auto scale = sum_at(0) > amount ? amount / sum_at(0) : 1;
    for (const auto& one : claims)
      if (!one.role.empty())
        divide(one.role,
               scale * std::clamp(low * one.weight, one.least, one.most));
  }

  const role_configs& configs_;
  const std::set<std::string>& claimants_;
  const std::string& resource_;
  std::map<std::string, quantities, std::less<>> guarantees_;
  std::map<std::string, std::set<std::string>> children_;
  double total_;
};

/// A configured role with roles below it only passes resources on.
std::set<std::string> claimants_of(const cluster_state& state,
                                   const role_configs& configs) {
  std::set<std::string> claimants;
  state.for_each_framework([&](const framework_record& framework) {
    if (!framework.has_ended())
      for (auto& role : roles_of(framework.info))
        claimants.insert(std::move(role));
    return true;
  });
  for (auto at = configs.rbegin(); at != configs.rend(); ++at)
    if (auto below = claimants.lower_bound(at->first + "/");
        below == claimants.end() || !is_within_role(*below, at->first))
      claimants.insert(at->first);
  return claimants;
}

} // namespace

session::Forecast forecast_role_change(const cluster_state& state,
                                       const std::string& role,
                                       const role_config& config) {
  auto configs = state.roles();
  std::set<std::string> names{"cpus", "mem"};
  for (const auto& one : {configs[role], config}) {
    one.guarantees.for_each([&](std::string_view name, int64_t) {
      names.emplace(name);
    });
    for (const auto& limit : one.limits)
      names.insert(limit.first);
  }
  configs[role] = config;
  auto claimants = claimants_of(state, configs);
  auto capacity = quota_capacity(state);
  auto consumption = consumption_by_role(state);
  std::map<std::string, session::Forecast::RoleChange> all;
  std::set<std::string> changed{role};
  for (const auto& name : names) {
    auto total = static_cast<double>(capacity.milli(name));
    fair_division before{state.roles(), claimants, name, total};
    for (const auto& [other, part] :
         fair_division{configs, claimants, name, total}.parts) {
      auto& change = all[other];
      (*change.mutable_before())[name] = std::round(before.parts[other]) / 1000;
      (*change.mutable_after())[name] = std::round(part) / 1000;
      (*change.mutable_consumed())[name]
        = static_cast<double>(consumption[other].consumed.milli(name)) / 1000;
      if (change.before().at(name) != change.after().at(name))
        changed.insert(other);
    }
  }
  session::Forecast forecast;
  for (const auto& limit : config.limits)
    if (capacity.milli(limit.first) == 0)
      forecast.add_warnings("no agent has unreserved \"" + limit.first + "\"");
  for (const auto& other : changed)
    (*forecast.add_roles() = std::move(all[other])).set_role(other);
  return forecast;
}

} // namespace agora
