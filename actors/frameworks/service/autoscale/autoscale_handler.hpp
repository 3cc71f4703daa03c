// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/autoscale/growth_planner.hpp"
#include "actors/frameworks/service/autoscale/idle_watch.hpp"
#include "actors/frameworks/service/autoscale/scaling_planner.hpp"
#include "actors/frameworks/service/traffic/traffic_table.hpp"

namespace agora::service {

/// What is known of a service that is being measured. It is not stored.
struct measured_service {
  struct point {
    timestamp at;
    uint32_t wanted;
    uint32_t instances;
    uint32_t measured;
    resource_use total;
  };

  usage_survey used;
  /// Oldest first.
  std::deque<point> history;
  timestamp watched_until = 0;

  // With `autoscale` only.
  scaling_planner planner;
  load_estimate load;
  scaling_plan plan;
  /// The count of the last round, and what it may rise to as room is found.
  uint32_t planned_from = 0;
  uint32_t wished = 0;
  /// The count that the autoscaler last saw or set. A lower one is a user's.
  uint32_t known_count = 0;
  /// Why the count may not rise, or not change at all.
  std::string hold;
  /// After a deployment has given up instances that found no room.
  timestamp full_until = 0;
  idle_watch idle;
};

/// Measures the services that are autoscaled, have a canary or are looked at,
/// and carries out the plans for the autoscaled ones. A count changes in place,
/// so that it makes no version and takes no lock. It rises only by instances
/// that have been placed, so it stays within quota.
class autoscale_handler {
public:
  /// How long instances that came with a higher count may wait for room: those
  /// of a deployment's other version, and those of a count that an earlier
  /// release has stored.
  static constexpr timestamp room_timeout = 30'000;

  autoscale_handler(service_context& context, const traffic_table& traffic,
                    const growth_planner& growth)
    : context_(context), traffic_(traffic), growth_(growth) {
    // nop
  }

  void take_usage(const v1::Usage& answer) {
    usage_.take(answer, context_.now);
  }

  /// Wakes the apps that a balancer has requests for, or keeps them awake.
  void take_use(const catalog::Report& report);

  /// Begins to measure a service if its definition needs it.
  void review(const service_entry& service);

  /// Measures a service for the length of a history.
  void watch(const std::string& id);

  /// Each round asks the agents, and decides a moment later.
  void run_if_due();

  /// How many instances the load needs beyond the count.
  size_t wished_for(const service_entry& service) const;

  /// Raises the count by the instances of a wish that have been placed.
  void take_placed(const demand_key& key, size_t instances);

  std::optional<timestamp> next_deadline() const {
    return services_.empty() ? std::nullopt : std::optional{due_at_};
  }

  const std::map<std::string, measured_service>& services() const {
    return services_;
  }

private:
  void ask();
  void measure(const service_entry& service, measured_service& state) const;
  void scale(service_entry& service, measured_service& state);
  /// @returns whether added instances have waited for `room_timeout`.
  bool review_room(service_entry& service);
  void set_count(service_entry& service, uint32_t count,
                 const std::string& reason);
  void review_sleep(service_entry& service, measured_service& state);
  void set_asleep(service_entry& service, bool is_asleep,
                  const std::string& reason);
  void announce(const service_entry& service, uint32_t before, uint32_t count,
                const std::string& reason);

  service_context& context_;
  const traffic_table& traffic_;
  const growth_planner& growth_;
  usage_table usage_;
  std::map<std::string, measured_service> services_;
  timestamp due_at_ = 0;
  bool has_asked_ = false;
};

} // namespace agora::service
