// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "storage/cluster/cluster_limits.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace agora {

/// Something that the log holds only from a cluster version on. The fold
/// applies it only if `cluster_state::supports` says so, because an old log
/// must give the state that it gave then. So a row stays for good, unlike the
/// release_gate that keeps a leader from proposing it too early.
struct cluster_feature {
  /// Never changes, because old logs must replay as they were applied.
  uint32_t since = 0;
  /// A plural, for not_upgraded.
  std::string_view name;
};

/// The table of features, in the order of their versions.
namespace feature {

// clang-format off
inline constexpr cluster_feature
  // A task's description and its state are separate records.
  base{oldest_cluster_version, "log entries"},
  version_raises{3, "entries that raise the version"},
  framework_state{4, "writes of a framework's state"},
  digest{4, "digests of the state"},
  drivers{4, "subscriptions that name their driver"},
  keys{5, "framework keys"},
  transactions{5, "transactions"},
  // Also weights, maintenance, and agents with over 64 resources.
  sharing{6, "quotas, reservations, volumes and drains"},
  nesting{7, "managed frameworks"},
  // Also frameworks that choose their id, and spaces in ids.
  mesos{8, "maintenance schedules and frameworks without roles"},
  // Also the audit log, and a framework that sets its empty principal.
  security{9, "tokens, secrets and task policies"},
  // A FrameworkEnded ends at most `ended_per_entry` tasks.
  gradual_end{10, "teardowns in several entries"},
  recovery{11, "agents and tasks that are newer than a restored backup"},
  retention{11, "retained volumes"},
  kill_cause{12, "causes of kills"},
  // Orphans also displace idle reservations, and tenants keep their policies.
  full_recovery{13, "confirmations of a restore"},
  confinement{13, "the policy settings for confined tenants"},
  // Tenants also have shares of the audit log, and their tokens end with them.
  credentials{13, "records of credentials"},
  sso{13, "logins by single sign-on"},
  // Also read-only volumes.
  disks{13, "mount and path disks"},
  rotation{13, "key rotations"},
  // A drain also has its start time.
  descriptions{13, "descriptions of executors"},
  status_history{13, "earlier states of a task"},
  retained_quota{14, "records of an agent's retained volumes"},
  preemption{15, "demands, gangs, priorities and preemptible tasks"},
  events{15, "events in a transaction"},
  kept_ends{15, "task ends that wait for their framework"},
  shutdowns{16, "logged shutdowns of executors"},
  batched_updates{17, "status updates that share an entry"},
  cluster_network{18, "the cluster network's settings"},
  notifications{19, "notifications"},
  // Their names are unique among all agents, and they can be resized.
  named_volumes{20, "named volumes"},
  transfers{21, "moves and restores of volumes"},
  volume_backups{21, "backups of volumes"},
  external_volumes{21, "external volumes"},
  lending{22, "tasks on lent room"},
  backup_uploads{23, "backups of the cluster in a repository"},
  // Restores also have a trial, and can be undone.
  volume_data{23, "records of the data in volumes"},
  volume_growth{23, "changes of volumes that are in use"},
  receipts{24, "idempotency keys"},
  projects{24, "tokens for a project"},
  cluster_name{24, "names of a cluster"},
  retained_backups{25, "records of the backups of retained volumes"};
// clang-format on

} // namespace feature

/// How the fold rejects an entry that needs a later version.
inline status not_upgraded(const cluster_feature& needed) {
  return fail(errc::version_mismatch,
              std::string{needed.name} + " need every master to be upgraded");
}

/// Whether this program can read an entry or a state of that version. The
/// error's text continues a sentence whose subject is the entry or the state.
inline status check_known_version(uint32_t version) {
  if (version >= oldest_cluster_version && version <= cluster_version)
    return {};
  auto remedy = version > cluster_version
                  ? "up to " + std::to_string(cluster_version) + ": update it"
                  : "versions from " + std::to_string(oldest_cluster_version)
                      + " on: use the program that wrote it, or begin with an "
                        "empty data directory";
  return fail(errc::version_mismatch, "has version " + std::to_string(version)
                                        + ", this program knows " + remedy);
}

} // namespace agora
