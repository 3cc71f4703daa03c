// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/security/backup_target.hpp"
#include "runtime/base/wall_clock.hpp"

#include "agora/doctor/reports.pb.h"

#include <map>

namespace agora::backup {

struct upload_order {
  backup_target target;
  /// The cluster and its generation.
  std::string lineage;

  bool operator==(const upload_order&) const = default;
};

/// When the leader sends a backup to the cluster's repository, and how that has
/// gone.
class upload_machine {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// @param interval Zero: only after a new order.
  explicit upload_machine(std::chrono::nanoseconds interval = {})
    : interval_(interval) {
    // nop
  }

  /// A new order gets a backup at once, so frequent failovers cannot postpone
  /// the backups.
  /// @param order Nothing while this master does not lead, or has no target.
  /// @returns whether it is new. A running attempt is then cancelled.
  bool follow(std::optional<upload_order> order, time_point now,
              wall_time wall);

  const std::optional<upload_order>& order() const {
    return order_;
  }

  std::optional<time_point> due_at() const {
    return due_at_;
  }

  /// Of an attempt that was not cancelled.
  /// @param id The snapshot's.
  void ended(const result<std::string>& id, wall_time began, time_point now);

  void add_report(doctor::NodeReport::Backups& out) const;

  /// Adds to schedule_metrics, so that the alert of failing backups covers it.
  void add_metrics(std::map<std::string, double>& out, wall_time now) const;

private:
  std::chrono::nanoseconds interval_;
  std::optional<upload_order> order_;
  std::optional<time_point> due_at_;
  doctor::NodeReport::Uploads report_;
  uint32_t failures_in_row_ = 0;
  uint64_t failures_ = 0;
};

} // namespace agora::backup
