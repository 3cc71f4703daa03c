// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/core/master_context.hpp"
#include "actors/master/roles/role_handler.hpp"

namespace agora {

/// Whether an agent may still bring back a framework that a restore has lost.
inline bool may_recover_frameworks(const master_context& context) {
  return context.own_epoch.generation > 1
         && context.now < context.started + context.settings.restore_wait;
}

/// Takes orphans that have an origin into the log, so that their resources are
/// counted and their updates flow, and lists them to their frameworks. Other
/// orphans stay in the agent book until an operator decides.
class orphan_handler {
public:
  orphan_handler(master_context& context, role_handler& roles)
    : context_(context), roles_(roles) {
    // nop
  }

  /// To be called for each entry of this leader, after the desks.
  void applied(const applied_entry& what, const cluster::Entry& entry);

  /// LIST_ORPHANS or ADOPT.
  void handle(const framework_id& framework, session_number session,
              const v1::scheduler::Call& call);

private:
  /// @param is_retry Proposes only what fits now. At first, the ends of the
  ///        tasks that the orphans have replaced are still in flight.
  void recover(const agent_id& agent, bool is_retry);
  void recover_frameworks(const cluster::TaskOrigin::Facts& origin);
  void end_drain(const agent_id& agent);
  void adoption_applied(const applied_entry& what,
                        const cluster::TaskAdopted& adopted);
  void notify(const v1::FrameworkID& framework);
  void list(const framework_record& framework, session_number session,
            const std::string& after);
  bool awaits_agents() const;

  master_context& context_;
  role_handler& roles_;
  std::set<task_key> proposed_tasks_;
  std::set<std::string> proposed_frameworks_;
  /// Those that get the next ORPHANS_CHANGED.
  std::map<framework_id, session_number> listeners_;
  /// When this leader first had no agent left to wait for.
  std::optional<std::chrono::steady_clock::time_point> all_met_at_;
};

} // namespace agora
