// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/service_change.hpp"
#include "actors/frameworks/service/model/capacity.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// Walks the dependencies as they will be after a change, from the changed
/// services only, so that its cost does not grow with unrelated ones.
class dependency_walk {
public:
  dependency_walk(const service_change& change, const service_table& table,
                  findings& found)
    : change_(change), table_(table), found_(found) {
    // nop
  }

  /// How many steps must be over before `id`, a service or a group, is ready.
  size_t ready_after(const std::string& id) {
    constexpr size_t depth_limit = 500;
    auto [known, is_new] = steps_.try_emplace(id);
    if (!is_new) {
      found_.require(known->second.has_value(), "/dependencies",
                     "Dependency graph has cyclic dependencies through '" + id
                       + "'.");
      return known->second.value_or(0);
    }
    if (!found_.require(depth_ < depth_limit, "/dependencies",
                        "a chain of dependencies is too long"))
      return known->second.emplace(0);
    ++depth_;
    const auto* spec = spec_of(id);
    auto steps
      = spec != nullptr ? service_ready_after(*spec) : group_ready_after(id);
    --depth_;
    found_.require(steps < depth_limit, "/dependencies",
                   "a chain of dependencies is too long");
    return known->second.emplace(steps);
  }

private:
  const Spec* spec_of(const std::string& id) const {
    auto changed = change_.services.find(id);
    if (changed == change_.services.end())
      return table_.target_of(id);
    const auto& spec = changed->second;
    return spec ? &*spec : nullptr;
  }

  template <class Ids>
  size_t all_ready_after(const Ids& ids) {
    size_t steps = 0;
    for (auto id = ids.begin(); id != ids.end() && found_.errors.empty(); ++id)
      steps = std::max(steps, ready_after(*id));
    return steps;
  }

  size_t service_ready_after(const Spec& spec) {
    const auto& id = spec.app().id();
    auto more = change_.awaited.find(id);
    // It shares the step of an app that only has to start before it.
    size_t started = 0;
    for (const auto& peer : spec.app().docker_rules().after_start())
      started = std::max(
        started, excess(ready_after(peer), change_.services.count(peer)));
    return std::max(
             {started, all_ready_after(spec.app().dependencies()),
              more != change_.awaited.end() ? all_ready_after(more->second) : 0,
              inherited(parent_of(id))})
           + change_.services.count(id);
  }

  /// What the dependencies of a group and of those above it wait for.
  size_t inherited(const std::string& group) {
    if (auto known = inherited_.find(group); known != inherited_.end())
      return known->second;
    auto steps = group == "/" ? 0 : inherited(parent_of(group));
    auto changed = change_.groups.find(group);
    auto kept = table_.groups.find(group);
    if (changed == change_.groups.end() && kept != table_.groups.end())
      steps = std::max(steps, all_ready_after(kept->second.dependencies()));
    else if (changed != change_.groups.end())
      steps = std::max(steps, all_ready_after(changed->second.value_or(
                                std::vector<std::string>{})));
    return inherited_[group] = steps;
  }

  /// A dependency that does not exist is an empty group.
  size_t group_ready_after(const std::string& id) {
    size_t steps = 0;
    for (const auto& entry : entries_below(table_.services, id))
      steps = std::max(steps, ready_after(entry.first));
    for (const auto& entry : entries_below(change_.services, id))
      steps = std::max(steps, ready_after(entry.first));
    return steps;
  }

  const service_change& change_;
  const service_table& table_;
  findings& found_;
  /// No value while the id is being visited.
  std::map<std::string, std::optional<size_t>> steps_;
  std::map<std::string, size_t> inherited_;
  size_t depth_ = 0;
};

} // namespace

deployment_steps plan_steps(const service_change& change,
                            const service_table& table, findings& found) {
  dependency_walk walk{change, table, found};
  for (const auto& [id, dependencies] : change.groups)
    if (dependencies && !dependencies->empty())
      walk.ready_after(id);
  deployment_steps steps;
  for (const auto& [id, spec] : change.services) {
    auto step = spec ? walk.ready_after(id) : 0;
    steps.resize(std::max(steps.size(), step + 1));
    steps[step].push_back(
      {action_name(table.target_of(id), spec ? &*spec : nullptr), id});
  }
  std::erase_if(steps, [](const auto& step) {
    return step.empty();
  });
  return steps;
}

} // namespace agora::service
