// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/rollout_planner.hpp"

#include "actors/frameworks/service/deployment/daemon_planner.hpp"
#include "actors/frameworks/service/deployment/numbered_planner.hpp"
#include "actors/frameworks/service/model/volume_codec.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>

namespace agora::service {

namespace {

struct victim {
  const std::string* id;
  const instance* what;
  bool available;
  /// How many instances that GROUP_BY counts with it would outlive it.
  size_t crowding = 0;
};

/// Orders instances by which goes first: unavailable ones, then those in the
/// fullest group of a GROUP_BY, then by `killSelection`.
void sort_victims(std::vector<victim>& victims, const App& app) {
  auto sign = app.kill_selection() == App::OLDEST_FIRST ? 1 : -1;
  auto sort = [&] {
    std::ranges::stable_sort(victims, {}, [sign](const victim& one) {
      return std::tuple{one.available, one.what->is_running(), ~one.crowding,
                        sign * one.what->record.staged_at()};
    });
  };
  sort();
  auto grouping = std::ranges::find(app.constraints(), Constraint::GROUP_BY,
                                    &Constraint::operator_);
  if (grouping == app.constraints().end())
    return;
  auto index = static_cast<int>(grouping - app.constraints().begin());
  std::map<std::string, size_t> counts;
  for (auto at = victims.rbegin(); at != victims.rend(); ++at)
    if (index < at->what->record.placement_size())
      at->crowding = counts[at->what->record.placement(index)]++;
  sort();
}

size_t count_available(const std::vector<victim>& instances) {
  return std::ranges::count(instances, true, &victim::available);
}

size_t excess(size_t amount, size_t limit) {
  return amount > limit ? amount - limit : 0;
}

struct capacity {
  size_t minimum;
  size_t maximum;
};

/// 100 * 0.07 is slightly above 7.
constexpr double rounding = 1e-9;

capacity capacity_of(const App& app) {
  const auto& strategy = app.upgrade_strategy();
  auto minimum = minimum_available(app, app.instances());
  auto maximum = static_cast<size_t>(
    app.instances() * (1 + strategy.maximum_over_capacity()) + rounding);
  // A resident instance must stop before its successor gets the volume, and a
  // scheduler before its successor gets the room that is kept for it.
  if (is_resident(app) || app.has_failover())
    return {std::min(minimum, excess(app.instances(), 1)), app.instances()};
  return {minimum, std::max(maximum, minimum + 1)};
}

} // namespace

size_t minimum_available(const App& app, size_t instances) {
  auto share = app.upgrade_strategy().minimum_health_capacity();
  return static_cast<size_t>(std::max(
    std::ceil(static_cast<double>(instances) * share - rounding), 0.0));
}

rollout_plan plan_rollout(const Spec* spec, const instance_map& instances,
                          bool replace, timestamp now) {
  rollout_plan plan;
  if (spec == nullptr) {
    for (const auto& [id, one] : instances)
      if (!one.record.stopping() || one.is_unreachable())
        plan.kill.push_back(id);
    plan.outdated = instances.size();
    plan.converged = instances.empty();
    return plan;
  }
  const auto& app = spec->app();
  std::vector<victim> current;
  std::vector<victim> old;
  size_t stopping = 0;
  size_t old_stopping = 0;
  auto all_confirmed = true;
  auto only_leaving = true;
  for (const auto& [id, one] : instances) {
    auto is_outdated = replace && one.record.config() != spec->config();
    auto is_old = is_outdated || one.leaving;
    only_leaving = only_leaving && !is_outdated;
    if (one.record.stopping()) {
      ++stopping;
      old_stopping += is_old ? 1 : 0;
    } else if (one.is_active(app.unreachable_strategy(), now)) {
      (is_old ? old : current).push_back({&id, &one, one.is_available()});
      all_confirmed = all_confirmed && one.confirmed;
    } else if (is_old || app.instances() == 0) {
      plan.kill.push_back(id);
    }
  }
  auto [minimum, maximum] = capacity_of(app);
  // A drain gives up no capacity where the strategy leaves room for more.
  if (only_leaving && maximum > app.instances())
    minimum = app.instances();
  if (auto surplus = excess(current.size(), app.instances()); surplus > 0) {
    sort_victims(current, app);
    for (size_t i = 0; i < surplus; ++i)
      plan.kill.push_back(*current[i].id);
    current.erase(current.begin(),
                  current.begin() + static_cast<ptrdiff_t>(surplus));
  }
  plan.wanted = app.instances();
  plan.current = current.size();
  plan.available = count_available(current);
  plan.outdated = old.size() + stopping;
  // Old instances that are unavailable may recover, so they too go only as new
  // ones take their place.
  auto allowed = excess(old.size() + plan.available, minimum);
  auto spare = all_confirmed
                 ? excess(count_available(old) + plan.available, minimum)
                 : 0;
  if (allowed > 0)
    sort_victims(old, app);
  for (size_t i = 0; i < std::min(allowed, old.size()); ++i) {
    if (old[i].available && spare-- == 0)
      break;
    plan.kill.push_back(*old[i].id);
  }
  plan.launch
    = std::min(excess(app.instances(), current.size()),
               excess(maximum, current.size() + old.size() + old_stopping));
  plan.converged = plan.kill.empty() && plan.outdated == 0 && all_confirmed
                   && plan.available == app.instances();
  return plan;
}

rollout_plan plan_service(const Spec* spec, const service_entry& service,
                          bool replace, timestamp now) {
  if (spec != nullptr && spec->app().numbered())
    return plan_numbered(*spec, service.instances, replace, now);
  if (spec != nullptr && spec->app().daemon() && spec->app().instances() > 0)
    return plan_daemon(*spec, service);
  return plan_rollout(spec, service.instances, replace, now);
}

} // namespace agora::service
