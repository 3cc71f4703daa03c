// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/service_change.hpp"
#include "actors/frameworks/service/state/service_context.hpp"
#include "runtime/contract/codes.hpp"

namespace agora::service {

/// Of DeploymentRecord::named_services; 10,000 such records are kept.
inline constexpr int named_services_limit = 16;

struct change_outcome {
  /// The deployments that lock its services. If any, nothing was done.
  std::set<std::string> locked_by;
  std::string deployment_id;
  timestamp version = 0;
  deployment_steps steps;
};

/// Why a deployment fails.
struct rollout_end {
  /// One of the outcomes in codes.hpp.
  std::string outcome;
  std::string reason;
  /// Continues `reason` with a task's status or a part of a definition. That
  /// may hold a secret, so it stays out of the history.
  std::string quote = {};
};

/// Starts, advances and ends deployments. A deployment only says which step has
/// come; the instances follow from each service's effective spec.
///
///     RUNNING --last step converged--> SUCCEEDED
///        +--forced over, cancelled, or rolled back--> FAILED
class deployment_handler {
public:
  explicit deployment_handler(service_context& context) : context_(context) {
    // nop
  }

  /// Does nothing if `found` has errors afterwards.
  change_outcome submit(service_change change, findings& found);

  /// Ends a running deployment, and deploys what was there before it.
  /// @param spared Its services that keep their definitions.
  change_outcome roll_back(const std::string& id, const rollout_end& end,
                           findings& found,
                           const std::set<std::string>& spared = {});

  /// Orders the remaining steps of a running deployment anew. Otherwise an app
  /// could wait for a job that waits for an app of a later step.
  void reorder(const std::string& id, const awaited_apps& awaited,
               findings& found);

  /// Ends a running deployment. Definitions and instances stay as they are.
  void cancel(const std::string& id, const rollout_end& end);

  /// Notes whether a service has reached its effective spec.
  void report(const service_entry& service, bool converged);

  /// Moves deployments whose step is over to the next, and rolls back those
  /// whose deadline has passed.
  void advance();

  /// After loading: takes up the running deployments.
  void resume();

  std::optional<timestamp> next_deadline() const;

  deployment_steps steps_of(const deployment& which) const;

private:
  change_outcome deploy(service_change change, const std::string& replaced,
                        const rollout_end& end, findings& found);
  /// Takes the services out of a change that a running deployment is bringing
  /// to the same target.
  /// @returns that deployment, if the request only repeats the one that began
  /// it.
  std::string drop_repeated(service_change& change, findings& found) const;
  void set_deadline(deployment& which, timestamp after);
  std::vector<planned_action>
  actions_of(const std::set<std::string>& members) const;
  void apply(service_change change, DeploymentRecord record,
             const change_outcome& outcome,
             const std::set<std::string>& interrupted);
  void apply_groups(const service_change& change, DeploymentRecord& record);
  void begin_step(deployment& which);
  void finish(deployment& which, DeploymentRecord::Outcome outcome,
              const rollout_end& end);
  void publish(const event_kind& kind, const deployment& which, bool with_step);

  service_context& context_;
  /// Deployments whose step may be over.
  std::set<std::string> progressed_;
  std::set<std::pair<timestamp, std::string>> deadlines_;
};

/// A list of {"actions": [{"action": ..., "app": ...}]}.
json_array write_steps(const deployment_steps& steps);

} // namespace agora::service
