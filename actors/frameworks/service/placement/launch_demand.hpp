// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/kit/placement/room_survey.hpp"
#include "actors/frameworks/kit/placement/unused_offer.hpp"

#include "agora/v1/demands.pb.h"

#include <bit>
#include <deque>
#include <set>

namespace agora::service {

using kit::scalar_names, kit::shortage, kit::shortage_names, kit::unused_offer;

/// Counts each unused offer once, by the first reason that applies.
struct decline_counts {
  size_t role = 0;
  size_t reservation = 0;
  std::array<size_t, shortage_names.size()> shortages{};

  void add(bool lacks_role, const kit::shortages& reasons) {
    if (lacks_role)
      ++role;
    else if (reasons.any())
      ++shortages.at(std::countr_zero(reasons.to_ulong()));
  }
};

struct demand_key {
  std::string service;
  /// It is for the version that a running upgrade replaces.
  bool is_old = false;

  // NOLINTNEXTLINE(modernize-use-nullptr): clang-tidy 14 misreads this.
  auto operator<=>(const demand_key&) const = default;
};

/// Instances that the autoscaler would add if there were room for them.
struct launch_wish {
  size_t count = 0;
  bool is_old = false;
};

/// The instances of one version of a service that wait for an offer.
struct launch_demand {
  size_t count = 0;
  /// They are not part of the service's count, and come after all other work.
  bool is_wish = false;
  /// They take turns at offers: they are not delayed, and some are left.
  bool is_ready = false;
  bool takes_ordinary_offers = false;
  timestamp config = 0;
  std::string role;
  /// An offer with less is of no use. Zero if a reservation may have it all.
  kit::scalar_amounts least_needs{};
  timestamp since = 0;
  timestamp last_turn_at = 0;
  timestamp delayed_until = 0;
  size_t processed_offers = 0;
  size_t unused_offers = 0;
  /// Offers without its reservation are not in the two counts above.
  decline_counts declined;
  timestamp last_used_at = 0;
  /// Of the agents that were rejected last.
  std::deque<unused_offer> last_unused;
  /// Agents whose last offer had no reservation that it waits for.
  std::set<std::string> without_reservation;
  kit::room_survey survey;
  /// The master's last word on it. It is kept for autoscaled apps only.
  v1::DemandStatus::State state = v1::DemandStatus::UNKNOWN;
};

} // namespace agora::service
