// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/rebalance/move_handler.hpp"
#include "actors/frameworks/service/rebalance/plan_driver.hpp"

namespace agora::service {

/// Carries out the plans of rebalances, which actors/planning makes. Each is in
/// its service's record, so it outlives the client and this scheduler.
class rebalance_handler {
public:
  rebalance_handler(service_context& context, move_handler& moves)
    : context_(context), moves_(moves) {
    // nop
  }

  /// Replaces the service's plan, unless that is open or has the same moves. A
  /// plan without moves only removes one that has ended.
  void start(service_entry& service, MovePlan plan);

  /// Lets the running move finish, and starts no further one.
  void cancel(service_entry& service);

  /// Call it after move_handler::review.
  /// @returns when to call it again.
  std::optional<timestamp> review(service_entry& service);

private:
  void advance(service_entry& service, MovePlan& plan, plan_driver& driver);
  void store(service_entry& service, const MovePlan& plan);
  /// Gives the service's turn, if it has one, to one that waits.
  void end_turn(const std::string& id);

  service_context& context_;
  move_handler& moves_;
  /// The services whose turn it is.
  std::map<std::string, plan_driver> drivers_;
  std::set<std::string> waiting_;
};

} // namespace agora::service
