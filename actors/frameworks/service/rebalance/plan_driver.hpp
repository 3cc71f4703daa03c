// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/service_id.hpp"

#include "agora/service/rebalance.pb.h"

#include <map>

namespace agora::service {

inline constexpr size_t services_moving_at_once = 8;

/// A plan shares its stored record with two definitions.
inline constexpr size_t move_plan_bytes_limit = size_t{32} << 10;

inline bool is_open(const MovePlan& plan) {
  return plan.done() < static_cast<uint32_t>(plan.moves_size())
         && !plan.has_failure();
}

/// What a scheduler knows of a service's instances and its latest move.
struct move_facts {
  /// Why no move can start now; empty if one can.
  std::string obstacle;
  /// By instance.
  std::map<std::string, std::string> agents = {};
  /// Empty in a new scheduler, which knows no earlier move.
  std::string last_instance = {};
  bool last_has_ended = false;
  std::string last_failure = {};
};

/// Takes one service through its plan. All that must survive a failover is in
/// the plan.
class plan_driver {
public:
  /// Notes in an open plan how its present move has ended, if it has.
  /// @returns the move that the caller must start now, or null.
  const MovePlan::Move* advance(MovePlan& plan, const move_facts& seen,
                                timestamp now);

private:
  std::optional<timestamp> waits_until_;
};

} // namespace agora::service
