// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/state/master_context.hpp"
#include "runtime/contract/program_build.hpp"

namespace agora {

/// A tenant's scheduler is a task, so it outlives the upgrade of its machine.
/// This handler kills each one that is older than the leader, once its agent
/// has the leader's release. The parent then starts it from the new program.
///
/// The leader does this, and not each parent, because it alone knows every
/// release, and can keep to one restart at a time across all levels of nesting.
class tenant_upgrade_handler {
public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr std::chrono::seconds review_interval{2};
  /// A program that cannot start must not take all tenants down in a row. So
  /// the others wait this long for a restarted scheduler.
  static constexpr std::chrono::minutes return_timeout{15};

  explicit tenant_upgrade_handler(master_context& context)
    : context_(context), own_(context.settings.release) {
    // nop
  }

  void applied(const applied_entry& what, const cluster::Entry& entry);
  void tick();

  std::optional<time_point> next_deadline() const {
    return review_at_;
  }

private:
  struct restart {
    framework_id tenant;
    /// The killed scheduler's.
    task_id task;
    time_point deadline;
    /// Its successor's, at the last review.
    std::optional<session_number> session = {};
  };

  /// Null unless the tenant's scheduler should be restarted now.
  const task_record* outdated_scheduler(const framework_record& tenant) const;
  /// @returns whether the next one may begin.
  bool review(restart& last) const;

  master_context& context_;
  program_build own_;
  std::optional<time_point> review_at_;
  std::optional<restart> restart_;
  /// An agent that keeps reconnecting must not cause a restart each time.
  std::set<std::pair<framework_id, agent_id>> tried_;
};

} // namespace agora
