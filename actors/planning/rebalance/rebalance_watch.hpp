// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/rebalance/plan_driver.hpp"
#include "actors/planning/rebalance/rebalance_requests.hpp"

namespace agora::planning {

/// Follows a rebalance for a client that waits. An older scheduler makes single
/// moves but keeps no plan, so for such a one the watch starts each move
/// itself.
class rebalance_watch {
public:
  rebalance_watch(scheduler_link scheduler, std::string id)
    : scheduler_(std::move(scheduler)), id_(std::move(id)) {
    // nop
  }

  /// Brings the open ones of `plans` up to date. Fails: errc::timeout once no
  /// scheduler has answered for two minutes.
  status poll(service::MovePlans& plans, service::timestamp now);

private:
  status drive(service::MovePlan& plan, service::timestamp now);

  scheduler_link scheduler_;
  std::string id_;
  std::optional<service::timestamp> silent_since_;
  /// Empty unless the scheduler is, or has been, an older one.
  std::map<std::string, service::plan_driver> drivers_;
};

} // namespace agora::planning
