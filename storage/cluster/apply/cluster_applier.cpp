// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/apply/cluster_applier.hpp"

#include "storage/cluster/access/id_ranges.hpp"
#include "runtime/base/check.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/role_name.hpp"
#include "storage/cluster/access/login_rules.hpp"
#include "storage/cluster/access/secret_versions.hpp"
#include "storage/cluster/access/task_policies.hpp"
#include "storage/cluster/format/digest_chain.hpp"
#include "storage/cluster/format/record_codec.hpp"
#include "storage/cluster/format/state_keys.hpp"
#include "storage/cluster/record_links.hpp"

#include <algorithm>

namespace agora {

namespace {

bool is_of_scheduler(const usage_change& change) {
  return is_scheduler_role(change.role);
}

} // namespace

cluster_applier::cluster_applier(cluster_state& state, applied_entry& out,
                                 write_batch& changes)
  : state_(state),
    out_(out),
    changes_(changes),
    others_changes_(changes.operations().size()) {
  // nop
}

status cluster_applier::apply(const cluster::Entry& entry) {
  if (entry.version() == 0)
    return fail(errc::invalid_argument, "version is missing");
  auto founds = entry.entry_case() == cluster::Entry::kClusterFounded;
  if (state_.cluster_id_.empty() && !founds)
    return fail(errc::conflict, "the log does not begin with ClusterFounded");
  if (auto err = check_version(entry))
    return err;
  if (auto err = dispatch(entry))
    return err;
  if (state_.supports(feature::confinement)
      && affects_policies(state_, entry, out_))
    for (const auto& change : assign_id_ranges(state_))
      AGORA_CHECK(!on(change));
  if (entry.has_audit()) {
    session::AccessRecord record;
    *record.mutable_audit() = entry.audit();
    state_.access_.put(std::move(record), out_.time_ns, changes_,
                       state_.supports(feature::credentials));
  }
  if (entry.has_receipt()) {
    session::AccessRecord record;
    *record.mutable_receipt() = entry.receipt();
    state_.access_.put(std::move(record), out_.time_ns, changes_);
  }
  // The token of a managed scheduler lives as long as its task.
  if (out_.ended || std::ranges::any_of(out_.acquired, is_of_scheduler)
      || std::ranges::any_of(out_.released, is_of_scheduler))
    ++state_.credentials_version_;
  state_.last_proposed_ns_ = out_.time_ns;
  if (state_.supports(feature::digest))
    extend_digest();
  store_cluster();
  return {};
}

status cluster_applier::check_version(const cluster::Entry& entry) const {
  auto raises = entry.entry_case() == cluster::Entry::kClusterVersionRaised;
  auto allowed = state_.version_;
  if (state_.cluster_id_.empty())
    allowed = entry.version();
  else if (raises)
    allowed = entry.cluster_version_raised().version();
  auto since = feature_of(entry.entry_case()).since;
  if (entry.version() > allowed || since > allowed)
    return fail(errc::version_mismatch,
                "the cluster is at version " + std::to_string(state_.version_)
                  + "; the entry is of version "
                  + std::to_string(std::max(entry.version(), since)));
  return {};
}

status cluster_applier::dispatch(const cluster::Entry& entry) {
  switch (entry.entry_case()) {
    case cluster::Entry::kClusterFounded:
      return on(entry.cluster_founded(), entry.version());
    case cluster::Entry::kTermStarted:
      return on(entry.term_started());
    case cluster::Entry::kAgentAdmitted:
      return on(entry.agent_admitted());
    case cluster::Entry::kAgentAttached:
      return on(entry.agent_attached());
    case cluster::Entry::kAgentDetached:
      return on(entry.agent_detached());
    case cluster::Entry::kAgentUnreachable:
      return on(entry.agent_unreachable());
    case cluster::Entry::kAgentGone:
      return on(entry.agent_gone());
    case cluster::Entry::kFrameworkSubscribed:
      return on(entry.framework_subscribed());
    case cluster::Entry::kFrameworkDisconnected:
      return on(entry.framework_disconnected());
    case cluster::Entry::kFrameworkUpdated:
      return on(entry.framework_updated());
    case cluster::Entry::kFrameworkEnded:
      return on(entry.framework_ended());
    case cluster::Entry::kTasksAccepted:
      return on(entry.tasks_accepted());
    case cluster::Entry::kTasksConfirmed:
      return on(entry.tasks_confirmed());
    case cluster::Entry::kTaskStatus:
      return on(entry.task_status());
    case cluster::Entry::kStatusAcknowledged:
      return on(entry.status_acknowledged());
    case cluster::Entry::kTasksUpdated:
      return on(entry.tasks_updated());
    case cluster::Entry::kKillRequested:
      return on(entry.kill_requested());
    case cluster::Entry::kTaskAdopted:
      return on(entry.task_adopted());
    case cluster::Entry::kShutdownRequested:
      return on(entry.shutdown_requested());
    case cluster::Entry::kExecutorEnded:
      return on(entry.executor_ended());
    case cluster::Entry::kClusterVersionRaised:
      return on(entry.cluster_version_raised(), entry.version());
    case cluster::Entry::kFrameworkStateChanged:
      return on(entry.framework_state_changed());
    case cluster::Entry::kWeightSet:
      return on(entry.weight_set());
    case cluster::Entry::kQuotaSet:
      return on(entry.quota_set());
    case cluster::Entry::kResourcesChanged:
      return on(entry.resources_changed());
    case cluster::Entry::kMaintenanceSet:
      return on(entry.maintenance_set());
    case cluster::Entry::kOperationAcknowledged:
      return on(entry.operation_acknowledged());
    case cluster::Entry::kVolumeRemoved:
      return on(entry.volume_removed());
    case cluster::Entry::kChildSet:
      return on(entry.child_set());
    case cluster::Entry::kMachinesChanged:
      return on(entry.machines_changed());
    case cluster::Entry::kAccessChanged:
      return on(entry.access_changed());
    case cluster::Entry::kOrphanResolved:
      return on(entry.orphan_resolved());
    case cluster::Entry::kRestoreConfirmed:
      state_.confirmed_generation_ = state_.epoch_.generation;
      return {};
    case cluster::Entry::kFrameworkRecovered:
      return on(entry.framework_recovered());
    case cluster::Entry::kRetainedReported:
      return on(entry.retained_reported());
    case cluster::Entry::kTransfersStarted:
      return on(entry.transfers_started());
    case cluster::Entry::kTransferAdvanced:
      return on(entry.transfer_advanced());
    case cluster::Entry::kDataIdentified:
      return on(entry.data_identified());
    case cluster::Entry::kGangAccepted:
      return on(entry.gang_accepted());
    case cluster::Entry::kExternalVolumeSet:
      return state_.external_.apply(entry.external_volume_set(), changes_);
    case cluster::Entry::kNetworkChanged:
      return on(entry.network_changed());
    case cluster::Entry::ENTRY_NOT_SET:
      break;
  }
  return fail(errc::version_mismatch, "the entry's type is not known");
}

status cluster_applier::on(const cluster::ClusterFounded& what,
                           uint32_t version) {
  if (!state_.cluster_id_.empty())
    return fail(errc::already_exists,
                "the log belongs to cluster " + state_.cluster_id_);
  if (auto err = check_object_id("cluster_id", what.cluster_id()))
    return err;
  state_.cluster_id_ = what.cluster_id();
  state_.version_ = version;
  return {};
}

status cluster_applier::on(const cluster::ClusterVersionRaised& what,
                           uint32_t version) {
  if (what.version() <= state_.version_)
    return fail(errc::conflict, "the cluster is at version "
                                  + std::to_string(state_.version_)
                                  + " already");
  // Older programs stop at the entry's own version.
  if (what.version() != version)
    return fail(errc::invalid_argument,
                "the entry is of version " + std::to_string(version)
                  + " and raises to " + std::to_string(what.version()));
  if (!state_.supports(feature::confinement)
      && what.version() >= feature::confinement.since)
    for (const auto& change : exempt_tenants(state_))
      state_.access_.put(change.put(0), out_.time_ns, changes_);
  if (!state_.supports(feature::volume_data)
      && what.version() >= feature::volume_data.since)
    presume_data();
  state_.version_ = what.version();
  return {};
}

status cluster_applier::on(const cluster::TermStarted& what) {
  auto started = epoch{what.epoch().generation(), what.epoch().term()};
  if (started <= state_.epoch_)
    return fail(errc::stale_epoch, "epoch " + to_string(started)
                                     + " does not follow epoch "
                                     + to_string(state_.epoch_));
  if (started.generation > state_.epoch_.generation) {
    forget_drivers();
    // Older replicas store no unconfirmed restore for this entry.
    if (state_.epoch_.generation == 0
        || !state_.supports(feature::full_recovery))
      state_.confirmed_generation_ = started.generation;
  }
  state_.epoch_ = started;
  out_.started_epoch = started;
  return {};
}

status cluster_applier::on(const cluster::AccessChanged& what) {
  if (what.has_change_policy())
    return on(resolve_change(state_.access_, what.change_policy()));
  if (auto err = state_.access_.check(what))
    return err;
  erase_secret_versions(state_.access_, what.erase(), changes_);
  for (const auto& record : what.put())
    erase_secret_versions(state_.access_, record, changes_);
  if (what.has_erase())
    state_.access_.erase(what.erase(), changes_);
  for (const auto& secret : what.reseal())
    state_.access_.reseal(secret, changes_);
  for (const auto& record : what.put())
    state_.access_.put(record, out_.time_ns, changes_,
                       state_.supports(feature::credentials));
  if (what.put().empty() || !what.put(0).has_audit()) {
    sweep_logins(state_.access_, out_.time_ns, changes_);
    ++state_.credentials_version_;
  }
  return {};
}

status cluster_applier::on(const cluster::NetworkChanged& what) {
  for (const auto& node : what.nodes())
    if (const auto* owner = state_.find_agent(agent_id{node.agent_id()});
        owner == nullptr || owner->state == cluster::AGENT_GONE)
      return fail(errc::not_found, "agent " + node.agent_id() + " is gone");
  if (auto err = state_.network_.check(what))
    return err;
  state_.network_.apply(what, changes_);
  return {};
}

// -- resources ----------------------------------------------------------------

void cluster_applier::acquire(agent_record& place, framework_record& owner,
                              const std::string& role,
                              const resources& amount) {
  if (amount.empty())
    return;
  if (has_shared_volume(amount))
    return acquire(place, owner, role, without_shared(amount));
  // The rules have made sure that it fits.
  AGORA_CHECK(!add_usage(place, owner.id, role, amount));
  note(out_.acquired, acquired_, place.id, owner.id, role, amount);
}

void cluster_applier::release(agent_record& place, framework_record& owner,
                              const std::string& role,
                              const resources& amount) {
  if (amount.empty() || !place.counted())
    return;
  if (has_shared_volume(amount))
    return release(place, owner, role, without_shared(amount));
  remove_usage(place, owner.id, role, amount);
  note(out_.released, released_, place.id, owner.id, role, amount);
}

void cluster_applier::note(std::vector<usage_change>& list, usage_index& index,
                           const agent_id& place, const framework_id& owner,
                           const std::string& role, const resources& amount) {
  auto [position, added] = index.try_emplace({place, owner, role}, list.size());
  if (added)
    list.push_back({owner, role, place, {}});
  list[position->second].amount += amount;
}

// -- stored form --------------------------------------------------------------

void cluster_applier::store(const agent_record& which) {
  changes_.put(state_keys::of_agent(which.id), stable_bytes(to_stored(which)));
}

void cluster_applier::store(const framework_record& which) {
  changes_.put(state_keys::of_framework(which.id),
               stable_bytes(to_stored(which)));
}

void cluster_applier::store(const task_record& which) {
  changes_.create(state_keys::of_task(which.framework->id, *which.id),
                  stable_bytes(to_stored(which)));
}

void cluster_applier::store_state(const task_record& which) {
  changes_.put(state_keys::of_task_state(which.framework->id, *which.id),
               stable_bytes(state_to_stored(which)));
}

void cluster_applier::store(const executor_record& which) {
  changes_.put(state_keys::of_executor(which.agent->id, which.key()),
               stable_bytes(to_stored(which)));
}

void cluster_applier::extend_digest() {
  digest_chain link{state_.chain_digest_};
  // The cluster's record, which has the digest, is taken in by its numbers.
  for (auto number :
       {out_.index, uint64_t{state_.version_}, state_.epoch_.generation,
        state_.epoch_.term, static_cast<uint64_t>(state_.last_proposed_ns_),
        state_.next_agent_, state_.next_framework_, state_.next_end_,
        state_.next_group_})
    link.take(number);
  auto& all = changes_.operations();
  for (auto i = others_changes_; i < all.size(); ++i)
    link.take(all[i]);
  state_.chain_digest_ = link.value();
}

void cluster_applier::store_cluster() {
  changes_.put(std::string{state_keys::cluster},
               stable_bytes(state_.to_stored()));
}

} // namespace agora
