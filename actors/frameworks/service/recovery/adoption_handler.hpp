// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/deployment_handler.hpp"
#include "actors/frameworks/service/deployment/instance_tracker.hpp"
#include "actors/frameworks/service/recovery/inferred_instance.hpp"

namespace agora::service {

/// Decides when orphans become ordinary instances: at once if the restored
/// definition asks for them; otherwise when an operator has chosen a
/// definition, or when an instance must be replaced.
class adoption_handler {
public:
  adoption_handler(service_context& context, deployment_handler& deployments,
                   instance_tracker& instances)
    : context_(context), deployments_(deployments), instances_(instances) {
    // nop
  }

  /// Adopts the service's orphans if it may.
  /// @returns whether the service is on hold: its definition is older than what
  ///          runs, so nothing of it may be launched, killed or released.
  bool review(service_entry& service);

  /// Makes what the orphans run the service's definition. It kills nothing but
  /// an unjudged canary.
  void deploy_running_version(const std::string& id);

  /// Ends the hold of a service that is about to lose an instance, so that it
  /// heals with the version that runs. Call it before the update is applied.
  void prepare_healing(service_entry& service, const instance& which,
                       const v1::TaskStatus& update);

  /// An instance that the backup lacks may run on a missing agent. If the
  /// service must never have an extra one, this holds it until all are found.
  void await_orphans(service_entry& service);

  /// Whether a user has defined or deleted it since the restore. An adoption
  /// does not count, because it misses the orphans of late agents.
  bool has_chosen_definition(const service_entry& service) const;

  /// Takes a task off the master's list of orphans.
  void confirm(const std::string& task);

  /// Why a restore keeps the service from launching; empty if it does not.
  std::string explain(const service_entry& service) const;

  /// By instance, from the master's last list. A deployment is compared with
  /// them.
  void set_bare_instances(std::map<std::string, bare_instance> all) {
    bare_ = std::move(all);
  }

private:
  void match_bare_instances(service_entry& service);
  std::string explain_missing_agents(const service_entry& service) const;
  bool review_orphans(service_entry& service);
  bool still_awaits_orphans(service_entry& service);
  void cancel_restored_deployment(const service_entry& service);
  bool was_changed_since_restore(const service_entry& service) const;
  bool fits_definition(const service_entry& service) const;
  bool has_only_volumes(const service_entry& service) const;
  void adopt(service_entry& service);

  service_context& context_;
  deployment_handler& deployments_;
  instance_tracker& instances_;
  /// By service: why the version that its orphans run was refused.
  std::map<std::string, std::string> refusals_;
  std::map<std::string, bare_instance> bare_;
};

} // namespace agora::service
