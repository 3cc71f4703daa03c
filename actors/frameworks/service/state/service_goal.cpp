// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/service_goal.hpp"

#include "actors/frameworks/service/model/capacity.hpp"
#include "actors/frameworks/service/model/service_kind.hpp"
#include "actors/frameworks/service/state/orphans.hpp"
#include "actors/frameworks/service/state/restart_rules.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// A stopped deployment leaves the old version in charge if the target only
/// fails.
bool old_heals(const service_table& table, const service_entry& service) {
  return service.old_spec() != nullptr && !service.old_spec()->inferred()
         && (has_turn(table, service)
             || (table.lock_of(service) == nullptr
                 && service.failure.config() == service.target()->config()
                 && !service.has_worked(*service.target())));
}

version_goal whole_version(const service_entry& service, const Spec& spec,
                           const FailureRecord& failure) {
  return {&spec,
          service.agents && kind_of(spec.app()).place == place_type::agent
            ? service.agents->matching.size()
            : lasting_instances(service, spec),
          failure.config() == spec.config() ? failure.delayed_until() : 0};
}

/// The vacant places that `old` may run on, the best first.
std::vector<std::string> vacant_places(const service_table& table,
                                       const service_entry& service,
                                       const Spec& old, timestamp now) {
  const auto& app = service.target()->app();
  std::vector<std::string> places;
  auto type = kind_of(app).place;
  if (type == place_type::reservation) {
    places = table.reservations_of(service.id);
    // A newer version may have migrated the data that it has run on.
    std::erase_if(places, [&](const std::string& id) {
      const auto& record = table.reservations.at(id);
      return record.state() != ReservationRecord::ACTIVE
             || service.instances.contains(record.instance())
             || (record.has_config() && record.config() != old.config());
    });
  } else if (type == place_type::agent) {
    for (const auto& agent : service.vacant_agents())
      if (!service.agents->only_for_target.contains(agent))
        places.push_back(agent);
  } else {
    for (auto number : free_numbers(app, service.instances, now))
      if (number < old.app().instances())
        places.push_back(std::to_string(number));
  }
  return places;
}

void add_old_version(service_goal& goal, const service_entry& service,
                     const Spec& old, timestamp now) {
  const auto& target = *goal.target();
  auto has_failed = service.failure.config() == target.config();
  goal.target_is_suspect = has_failed;
  size_t proven = 0;
  // What its restart policy has left stopped does not heal.
  size_t present = ended_of(service, old).failed();
  for (const auto& [id, one] : service.instances) {
    if (!one.is_active(target.app().unreachable_strategy(), now)
        || (service.agents
            && !service.agents->matching.contains(one.record.agent_id())))
      continue;
    if (one.record.config() == old.config())
      // A drain cannot wait for a target that fails.
      present += one.leaving && has_failed ? 0 : 1;
    else if (one.is_proven())
      ++proven;
    else
      goal.target_is_suspect = true;
  }
  auto minimum = capacity_of(target.app(), goal.versions.front().count).minimum;
  auto& added = goal.versions.emplace_back(
    whole_version(service, old, service.old_failure));
  added.count = std::min(added.count, excess(minimum, proven));
  goal.old_missing = excess(added.count, present);
}

/// Null while the canary is halted, or has not begun.
const CanaryRecord* running_canary(const service_table& table,
                                   const service_entry& service) {
  const auto& canary = service.record.canary();
  return canary.config() == service.target()->config()
             && has_turn(table, service)
           ? &canary
           : nullptr;
}

service_goal canary_goal(const service_table& table,
                         const service_entry& service) {
  auto tried = whole_version(service, *service.target(), service.failure);
  auto stable
    = whole_version(service, *service.old_spec(), service.old_failure);
  // The count that came with the new version may not suit the old one. A later
  // scale is meant for both.
  if (service.record.has_canary()
      && service.record.canary().instances() != tried.count)
    stable.count = tried.count;
  const auto* canary = running_canary(table, service);
  tried.count = canary != nullptr ? canary_count(*canary, tried.count) : 0;
  return {.versions = {tried, stable},
          .target_is_suspect = true,
          .canary_percent = canary_percent(table, service)};
}

} // namespace

bool has_turn(const service_table& table, const service_entry& service) {
  const auto* lock = table.lock_of(service);
  return lock != nullptr && lock->record.step() >= service.record.step()
         && !is_unprepared(service.record.target());
}

bool is_upgrade_halted(const service_table& table,
                       const service_entry& service) {
  if (service.target() == nullptr || table.lock_of(service) != nullptr)
    return false;
  return service.has_canary() || is_unprepared(*service.target())
         || std::ranges::any_of(service.instances, [&](const auto& entry) {
              const auto& record = entry.second.record;
              return record.config() != service.target()->config()
                     && !record.stopping() && !record.orphan()
                     && !entry.second.is_unreachable();
            });
}

std::optional<uint32_t> canary_percent(const service_table& table,
                                       const service_entry& service) {
  if (!service.has_canary())
    return std::nullopt;
  const auto* canary = running_canary(table, service);
  return canary != nullptr ? percent_in_force(*canary) : 0;
}

/// Enough instances for the step's share. A step at 0 % has those of the next
/// one, so that blue-green switches at once.
size_t canary_count(const CanaryRecord& canary, size_t instances) {
  for (auto step = canary.steps().begin() + canary.step();
       step != canary.steps().end(); ++step)
    if (step->percent() > 0)
      return (instances * step->percent() + 99) / 100;
  return 1;
}

uint32_t percent_in_force(const CanaryRecord& canary) {
  return canary.has_lowered_at() ? canary.lowered_percent()
                                 : percent_reached(canary);
}

uint32_t percent_reached(const CanaryRecord& canary) {
  auto step
    = static_cast<int>(canary.step()) - (canary.has_shifted_at() ? 0 : 1);
  return step < 0 ? 0 : canary.steps(step).percent();
}

service_goal goal_of(const service_table& table, const service_entry& service,
                     timestamp now) {
  if (service.record.has_asleep_since())
    return {};
  if (service.has_canary())
    return canary_goal(table, service);
  service_goal goal{{}, has_turn(table, service)};
  const auto* target = table.effective_spec(service);
  if (target == nullptr)
    return goal;
  if (const auto& relaxed = service.copies.relaxed;
      relaxed && relaxed->version() == target->version())
    target = relaxed.get();
  goal.versions.push_back(whole_version(service, *target, service.failure));
  const auto* old = service.old_spec();
  if (!old_heals(table, service))
    return goal;
  add_old_version(goal, service, *old, now);
  if (goal.old_missing == 0 || kind_of(target->app()).place == place_type::none)
    return goal;
  // If the old version no longer starts, the target may be its fix, and may
  // need all places for a quorum.
  if (goal.old()->delayed_until <= now)
    for (auto& place : vacant_places(table, service, *old, now))
      if (goal.old_places.size() < goal.old_missing)
        goal.old_places.insert(std::move(place));
  goal.old_missing = goal.old_places.size();
  return goal;
}

service_goal final_goal(const service_entry& service) {
  if (service.target() == nullptr)
    return {};
  return {{whole_version(service, *service.target(), service.failure)}};
}

const Spec* routed_spec(const service_table& table,
                        const service_entry& service) {
  if (const auto* running = orphan_spec(service))
    return running;
  const auto* target = table.effective_spec(service);
  const auto* old = service.old_spec();
  if (old == nullptr)
    return target;
  if (service.has_canary())
    return old;
  auto old_is_left
    = std::ranges::any_of(service.instances, [&](const auto& entry) {
        return entry.second.record.config() == old->config()
               && !entry.second.record.stopping();
      });
  // After a stopped deployment, old instances may stay for good.
  auto is_old = service.has_worked(*service.target())
                  ? old_is_left && table.lock_of(service) != nullptr
                  : old_is_left || old_heals(table, service);
  return is_old ? old : target;
}

} // namespace agora::service
