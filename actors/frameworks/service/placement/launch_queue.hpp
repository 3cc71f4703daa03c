// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/placement/launch_queue.hpp"
#include "actors/frameworks/service/placement/launch_demand.hpp"
#include "actors/frameworks/service/placement/reservation_handler.hpp"
#include "actors/frameworks/service/state/service_context.hpp"
#include "actors/frameworks/service/state/service_goal.hpp"

#include <list>
#include <unordered_map>

namespace agora::service {

struct contender;
class placement_round;

/// Places waiting instances on offers. Services take turns, and each spreads
/// over the agents on offer.
class launch_queue : public kit::launch_queue {
public:
  launch_queue(service_context& context, reservation_handler& reservations)
    : kit::launch_queue(context.table.scope.role, context.commits, context.now),
      context_(context),
      reservations_(reservations) {
    // nop
  }

  /// Says how many instances to launch of a service's target and old version.
  /// @param wish Must be for a version that has no other launches.
  void set_demands(const std::string& id, const service_goal& goal,
                   size_t of_target, size_t of_old, launch_wish wish = {});

  /// Sends the service's launches to this agent alone.
  void pin(const std::string& id, const std::string& agent) {
    pins_[id] = agent;
  }

  /// Also withdraws the pinned demand, so set_demands() must follow.
  void unpin(const std::string& id) {
    if (pins_.erase(id) > 0)
      set_demands(id, {}, 0, 0);
  }

  /// Accepts or declines each offer. Instances are stored before they launch.
  /// @returns how many instances of each wish were placed.
  std::map<demand_key, size_t>
  take_offers(const v1::scheduler::Event::Offers& offers);

  void take_statuses(const v1::scheduler::Event::Demands& news);

  /// What the master does for these instances; empty if nothing is known.
  std::string explain(const demand_key& key) const;

  [[nodiscard]] bool never_fits(const demand_key& key) const;
  [[nodiscard]] std::string obstacle_code(const demand_key& key) const;

  const std::map<demand_key, launch_demand>& demands() const {
    return demands_;
  }

private:
  void set_demand(const demand_key& key, const version_goal* version,
                  size_t count, bool is_urgent, bool is_wish);
  void unready(const demand_key& key, launch_demand& demand);
  contender make_contender(const demand_key& key,
                           const std::vector<kit::open_offer>& offers);
  v1::Demand describe(const std::string& key) override;
  void choose_roles(role_set& used, role_set& wanted) override;
  /// Gives each ready service one turn.
  /// @returns those that want another.
  std::list<contender> take_first_turns(placement_round& round);
  std::map<demand_key, size_t> place_wishes(placement_round& round);
  /// @returns whether it wants another turn.
  bool take_turn(placement_round& round, contender& who);

  service_context& context_;
  reservation_handler& reservations_;
  std::map<demand_key, launch_demand> demands_;
  /// Refers to `demands_`, by the keys of `stated_`. Each status update asks
  /// for a service's demands, and most find none or change nothing.
  std::unordered_map<std::string, launch_demand*> index_;
  /// The demands that are not delayed.
  std::map<demand_key, launch_demand*> ready_;
  /// Those that are served first: daemons, which cannot go elsewhere, and the
  /// more promising of a service's two versions.
  std::set<demand_key> urgent_;
  /// Those of autoscaled apps, which include all wishes.
  std::set<demand_key> autoscaled_;
  /// Agents by service.
  std::map<std::string, std::string> pins_;
  /// Where the next round begins, among services and among offers.
  demand_key last_served_;
  size_t next_offer_ = 0;
};

} // namespace agora::service
