// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "actors/frameworks/service/state/service_table.hpp"

namespace agora::service {

/// By service: the apps that its `afterJobs` wait for.
using awaited_apps = std::map<std::string, std::vector<std::string>>;

/// What one request does to definitions. It is applied whole or not at all.
struct service_change {
  /// By id; nothing deletes the service. A spec without a version gets one. One
  /// with a `config` keeps it, which returns to that configuration's instances.
  std::map<std::string, std::optional<Spec>> services;
  /// By id: its dependencies; nothing deletes the group, but not what it holds.
  std::map<std::string, std::optional<std::vector<std::string>>> groups;
  /// Replaces the instances even where the configuration is the same.
  bool restart = false;
  /// Cancels the deployments that lock its services.
  bool force = false;
  /// Only plans it.
  bool dry_run = false;
  /// After so many milliseconds it is rolled back; 0 for never.
  timestamp rollback_after = 0;
  /// It may delete managed frameworks, which ends their tasks.
  bool removes_frameworks = false;
  /// Its service ports are in use already, whatever a restored backup says.
  bool keeps_ports = false;
  /// Task policies change with it, so only the master can check its networks.
  bool policies_change = false;
  /// Service ports that are not chosen, because a later change names them.
  std::vector<uint32_t> reserved_ports = {};
  /// Runs once the change is accepted. What it writes is stored first.
  std::function<void()> before_apply = {};
  /// Adds the warnings that need more than the table, once it is prepared.
  std::function<void(const service_change&, findings&)> advise = {};
  /// The services whose count it sets even if they are autoscaled.
  std::set<std::string> scaled = {};
  /// They order its steps as dependencies do.
  awaited_apps awaited = {};
  /// The services that a user returns to an earlier version.
  std::set<std::string> rolled_back = {};
  /// Its new definitions take their images' tags anew.
  bool pulls = false;
  /// See findings::ignored. With `is_strict`, each is an error.
  std::map<std::string, std::string> ignored = {};
  bool is_strict = false;
  /// Set if a release is stored in its transaction: the size of those records,
  /// without their copies of this change's definitions.
  std::optional<size_t> release_bytes = {};
};

struct planned_action {
  /// Marathon's name: StartApplication, ScalePod, ...
  std::string action;
  std::string service;
};

using deployment_steps = std::vector<std::vector<planned_action>>;

/// What going from `original` to `target` is called; either may be null.
std::string action_name(const Spec* original, const Spec* target);

/// Whether the instances of one need no restart to become those of the other.
bool is_same_config(const Spec& left, const Spec& right);

/// Whether two specs with configurations ask for the same instances.
bool is_same_target(const Spec& left, const Spec& right);

/// What the rollback of a canary deploys: the old version at its present count.
Spec stable_spec(const service_table& table, const service_entry& service);

/// Completes a change against the present state: assigns service ports and
/// configurations, drops what changes nothing, and checks ids and limits.
void prepare_change(service_change& change, const service_table& table,
                    timestamp version, findings& found);

/// Orders the changed services so that each comes after all that it depends on,
/// directly or through groups. Deletions come first. A cycle is an error.
deployment_steps plan_steps(const service_change& change,
                            const service_table& table, findings& found);

} // namespace agora::service
