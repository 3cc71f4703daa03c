// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"
#include "actors/frameworks/kit/requirements.hpp"
#include "actors/frameworks/service/model/host_ports.hpp"
#include "actors/frameworks/service/model/instance.hpp"
#include "actors/frameworks/service/state/deleted_table.hpp"
#include "actors/frameworks/service/state/service_scope.hpp"
#include "runtime/base/result.hpp"

#include "agora/service/catalog.pb.h"
#include "agora/v1/nesting.pb.h"

#include <array>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

namespace agora::service {

/// Versions that are kept of each service and group.
inline constexpr size_t versions_limit = 50;

void set_instances(Spec& spec, uint32_t instances);

/// Whether the version wants instances, and may have none until its `afterJobs`
/// and `before` have succeeded.
inline bool is_unprepared(const Spec& spec) {
  return spec.has_preparation() && spec.app().instances() > 0;
}

/// Where a daemon app belongs. Agents that are away are in neither set.
struct daemon_agents {
  std::set<std::string> matching;
  std::set<std::string> excluded;
  /// The matching ones that the old version of an upgrade cannot use.
  std::set<std::string> only_for_target;
  /// An instance has ended on an agent that is in neither set, so that agent
  /// may have returned since the master listed them.
  bool is_outdated = false;
  /// Those that pass its constraints and cannot run it, with the reason.
  std::map<std::string, std::string> unable;
};

/// The architectures on which the images of one configuration have failed.
struct wrong_architectures {
  std::set<std::string> names;
  /// They are tried again after this, since a tag may get another image.
  timestamp until = 0;
};

/// Where a port accepts connections, from worst to best.
enum class listening : uint8_t { nowhere, on_loopback, openly };

/// For an app whose volumes have a `copy`; see copy_handler. Not stored.
struct copy_watch {
  timestamp asked_at = 0;
  timestamp answered_at = 0;
  /// Since when a release lacks a recent answer; 0 if none does.
  timestamp silent_since = 0;
  /// When its launches began to wait in their present form; 0 if none waits.
  timestamp waits_since = 0;
  /// New instances mount the copies, and not the volumes.
  bool are_mounted = false;
  /// The same for an app that stays with its other volumes.
  bool replace_lost = false;
  /// The same while the volumes have the files of a later version.
  bool is_behind_upload = false;
  /// Its release waits to hear whether it may start first.
  bool holds_release = false;
  /// The definition in force, without what only written volumes need.
  std::shared_ptr<const Spec> relaxed = {};
};

/// An app or a pod, with its instances.
struct service_entry {
  std::string id;
  ServiceRecord record;
  /// Superseded versions.
  std::map<timestamp, Spec> history;
  instance_map instances;
  FailureRecord failure;
  avoided_agents avoided = {};
  /// Of a daemon app, once the master has listed the agents. Not stored.
  std::optional<daemon_agents> agents = {};
  /// The launch delay of the old version during an upgrade. Not stored.
  FailureRecord old_failure = {};
  /// By configuration. Not stored: one more failure tells a new scheduler.
  std::map<timestamp, wrong_architectures> mismatches = {};
  /// The failures of `failure.config` that each came after minutes of work, and
  /// when the last one did. Not stored: a new scheduler counts again.
  size_t slow_failures = 0;
  timestamp slow_failure_at = 0;
  /// By configuration and the port's index: how its instances have listened.
  /// These two are not stored; see listener_poller.
  std::map<timestamp, std::map<int, listening>> listened = {};
  bool is_polled = false;
  /// By configuration and the port's index: the status with which all its
  /// instances have failed GET /. Not stored; see review_answers().
  std::map<timestamp, std::map<int, uint32_t>> failing_pages = {};
  /// By InstanceRecord.container: the agents on which the target's containers
  /// have ended, and have left their files. Not stored.
  std::map<uint32_t, std::string> ended_on = {};
  copy_watch copies = {};
  /// The versions whose features are noted, so that a launch does not search
  /// them again. Storing a version resets it.
  mutable std::array<const Spec*, 3> noted_specs = {};

  /// Null while it is being deleted.
  const Spec* target() const {
    return record.has_target() ? &record.target() : nullptr;
  }

  /// Null if that version is not kept.
  const Spec* find_version(timestamp version) const;

  /// The working version that the target has yet to replace; null for none.
  const Spec* old_spec() const;

  /// Whether the target is being tried beside old_spec().
  bool has_canary() const;

  /// Whether the last deployment of that version was rolled back or replaced
  /// before it had finished.
  bool is_rejected(const Spec& version) const;

  /// Whether one of its present instances has shown that the version works.
  bool has_worked(const Spec& version) const;

  /// Any version with that configuration; null if none is kept.
  const Spec* find_config(timestamp config) const;

  /// Its definition, or the one that is being deleted.
  const Spec& last_spec() const {
    return record.has_target() ? record.target() : record.original();
  }

  bool is_pod() const {
    return last_spec().has_pod();
  }

  /// The matching agents of a daemon app that have no instance of it.
  std::set<std::string> vacant_agents() const;
};

struct deployment {
  std::string id;
  DeploymentRecord record;
  /// The ids of the services of each step.
  std::vector<std::set<std::string>> steps;
  /// Those of the current step that have not converged.
  std::set<std::string> pending;
};

/// The managed framework of a service. Only `record` is stored.
struct child_entry {
  ChildRecord record;
  /// As the master last reported it; unset while it has no such child.
  std::optional<v1::FrameworkStatus> status;
  /// Why the master has refused the service's present definition.
  std::string refusal;
};

/// A discovery process. Only `record` is stored; it reports the rest again to a
/// new scheduler.
struct balancer {
  BalancerRecord record;
  /// Its release; empty for one that does not report it.
  std::string software;
  timestamp expires_at = 0;
  std::vector<catalog::Report::Output> outputs;
  std::set<std::string> drained;
  /// As in catalog::Report; by the instance's id and the port's index.
  bool probes = false;
  std::map<std::pair<std::string, int>, catalog::Report::Reach> reaches;
  /// By service id. Unset until it has reported them.
  std::optional<std::map<std::string, std::vector<catalog::Finding>>> findings;
};

/// Stands in for `std::ranges::subrange`, which Clang 14 cannot compile with
/// GCC 12's library.
template <class Iterator>
struct entry_range {
  Iterator first;
  Iterator last;

  Iterator begin() const {
    return first;
  }

  Iterator end() const {
    return last;
  }
};

/// The entries of a map by id that lie below `group`, at any depth.
template <class Map>
auto entries_below(Map& by_id, const std::string& group) {
  auto prefix = prefix_of(group);
  auto first = by_id.upper_bound(prefix);
  ++prefix.back();
  return entry_range<decltype(first)>{first, by_id.lower_bound(prefix)};
}

/// The service framework's durable state, in memory. Callers change a record
/// and then save it, which queues the write of its key.
class service_table {
public:
  explicit service_table(kit::commit_queue& commits);

  /// Takes in one key of the framework's state.
  /// @returns errc::store_corrupt, or errc::version_mismatch for an unknown
  /// key.
  status load(const std::string& key, const std::string& value);

  /// Builds what is derived from the loaded records.
  void finish_loading();

  service_entry* find(const std::string& id);
  const service_entry* find(const std::string& id) const;

  /// The definition that the API shows; null if there is none.
  const Spec* target_of(const std::string& id) const;

  /// The running deployment that locks a service; null if there is none.
  const deployment* lock_of(const service_entry& service) const;

  /// The same, unless that deployment is done with the service and waits only
  /// for others. A change then takes the service out of it, and needs no force.
  const deployment* blocker_of(const service_entry& service) const;

  /// What its instances should be now: the original until its step has come,
  /// and the target is prepared.
  const Spec* effective_spec(const service_entry& service) const;

  /// Makes `target`, or nothing, the service's definition. The present one
  /// joins its history and becomes its original.
  /// @param interrupted The present one never finished deploying, so the
  ///        original stays what a rollback returns to. It also stays after a
  ///        halted upgrade.
  void retarget(const std::string& id, std::optional<Spec> target,
                const std::string& deployment_id, uint32_t step,
                bool interrupted);

  /// Adds a version that a restored backup lacks to its service's history.
  void add_version(const Spec& spec);

  /// Makes the version that orphans run the one that a rollback returns to.
  void set_original(const Spec& spec, timestamp claimed_at);

  /// Changes a service's record, and saves it.
  void edit(service_entry& service,
            const std::function<void(ServiceRecord&)>& change);

  void set_accounted_instances(service_entry& service, uint32_t count);

  /// Its target has replaced its old version, which never returns by itself.
  void finish_upgrade(service_entry& service);

  /// @pre It has no target and no instances.
  void erase_service(const std::string& id);

  /// Notes whether a version that it may still run needs this release.
  void note_requirements(const service_entry& service);

  void save_service(const service_entry& service);
  void save_instance(const std::string& id, const instance& which);
  void erase_instance(service_entry& service, const std::string& id);
  void save_failure(const service_entry& service);
  void save_group(const std::string& id);
  void erase_group(const std::string& id);
  void save_deployment(const deployment& which);

  /// Moves a deployment with an outcome to the bounded list of ended ones.
  void end_deployment(const std::string& id);
  void save_callbacks();
  void save_child(const std::string& id);

  /// These write the entry of that name, or erase its key if there is none.
  void save_balancer(const std::string& name);
  void save_rule(const std::string& id);
  void save_reservation(const std::string& id);

  const kit::state_budget& budget() const {
    return commits_.budget();
  }

  /// The ids of a service's reservations, oldest first.
  std::vector<std::string> reservations_of(const std::string& service) const;

  /// How many targets have each role.
  const std::map<std::string, size_t>& role_users() const {
    return role_users_;
  }

  /// How many services have each service port, in their target or old version.
  const std::vector<uint32_t>& port_users() const {
    return port_users_;
  }

  /// Sums over all targets; the bytes include their histories.
  struct totals {
    size_t instances = 0;
    size_t bytes = 0;
  };

  const totals& total() const {
    return total_;
  }

  /// Only the table adds and erases entries, because find() has an index.
  std::map<std::string, service_entry> services;
  std::map<std::string, GroupRecord> groups;
  std::map<std::string, deployment> deployments;
  std::map<std::string, DeploymentRecord> ended_deployments;
  CallbackRecord callbacks;
  std::map<std::string, balancer> balancers;
  /// See BalancerRecord::is_lost.
  std::map<std::string, balancer> lost_balancers;
  /// By app id.
  std::map<std::string, RuleRecord> rules;
  /// By id. They outlive their service until they are released.
  std::map<std::string, ReservationRecord> reservations;
  /// One for each service that is a framework, by the service's id.
  std::map<std::string, child_entry> children;
  deleted_table deleted;
  kit::requirements requirements;
  timestamp newest_version = 0;

  // Not stored.
  service_scope scope;
  /// The services with tasks that the master lists as unverified.
  std::set<std::string> unverified;
  /// In a root: what the catalog has of other frameworks, by id.
  std::map<std::string, catalog::Service> discovered;

private:
  service_entry& find_or_add(const std::string& id);

  /// @param sign 1 adds the service to the totals, -1 takes it out.
  void account(const service_entry& service, int sign);

  kit::commit_queue& commits_;
  /// Refers to `services`. Ids share long prefixes, so comparing them is slow.
  /// A copy is empty, because the entries belong to the original table.
  struct service_index : std::unordered_map<std::string_view, service_entry*> {
    service_index() = default;
    service_index(const service_index& /*other*/) : service_index() {
    }
    service_index& operator=(const service_index&) = delete;
    ~service_index() = default;
  } index_;
  std::set<std::pair<timestamp, std::string>> ended_order_;
  std::vector<uint32_t> port_users_;
  std::map<std::string, size_t> role_users_;
  totals total_;
};

} // namespace agora::service
