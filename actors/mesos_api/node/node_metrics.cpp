// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/node/node_metrics.hpp"

#include <sys/resource.h>
#include <sys/sysinfo.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <thread>
#include <unistd.h>

namespace agora::mesos {

namespace {

/// A Mesos name is `before`, the label's value, and `after`.
struct metric_rule {
  std::string_view before;
  std::string_view after;
  /// Null for no metric.
  const char* name;
  const char* label = nullptr;
  const char* help = "";
};

constexpr const char* ended_help
  = "Tasks that have ended since this master began to lead.";

/// The first that matches counts.
constexpr auto metric_rules = std::to_array<metric_rule>({
  {"master/", "_revocable_used", "agora_master_preemptible_resources",
   "resource", "What preemptible tasks use."},
  {"", "_revocable_total", nullptr},
  {"", "_revocable_used", nullptr},
  {"master/elected", "", "agora_master_elected", nullptr,
   "1 if this master leads."},
  {"master/zookeeper_published", "", "agora_master_zookeeper_published",
   nullptr, "1 if ZooKeeper names this master as the leader."},
  {"master/has_leader", "", "agora_master_has_leader", nullptr,
   "1 if this master knows a leader."},
  {"master/uptime_secs", "", "agora_master_uptime_seconds", nullptr,
   "Time since the start."},
  {"master/masters_", "", "agora_master_members", "state",
   "Masters of the cluster, as this one sees them."},
  {"master/diverged_members", "", "agora_master_diverged_members", nullptr,
   "Masters with committed entries that the leader contradicts."},
  {"master/log_term", "", "agora_master_log_term", nullptr,
   "The term of the replicated log."},
  {"master/log_", "_index", "agora_master_log_index", "position",
   "Positions in this master's copy of the log."},
  {"master/slaves_", "", "agora_master_agents", "state",
   "Agents by state; states overlap."},
  {"master/partition_suspected", "", "agora_master_partition_suspected",
   nullptr, "1 while most agents are missing, and replacement is delayed."},
  {"master/frameworks_", "connected", nullptr},
  {"master/frameworks_", "", "agora_master_frameworks", "state",
   "Frameworks with and without a scheduler."},
  {"master/outstanding_offers", "", "agora_master_offers", nullptr,
   "Offers that are not answered yet."},
  {"master/demands_", "", "agora_master_demands", "state", "Demands by state."},
  {"master/demanded_tasks", "", "agora_master_demanded_tasks", nullptr,
   "Tasks that demands wait for."},
  {"master/oldest_demand_secs", "", "agora_master_oldest_demand_seconds",
   nullptr, "The age of the oldest demand, under this leader."},
  {"master/preemptible_tasks", "", "agora_master_preemptible_tasks", nullptr,
   "Preemptible tasks that have not ended."},
  {"master/gangs", "", "agora_master_gangs", nullptr, "Gangs that have tasks."},
  {"master/slaves_without_restic", "", "agora_master_agents_without_restic",
   nullptr, "Attached agents that cannot run backups of volumes."},
  {"master/backed_up_volumes", "", "agora_master_backed_up_volumes", nullptr,
   "Volumes that have had a backup."},
  {"master/oldest_volume_backup_secs", "",
   "agora_master_oldest_volume_backup_timestamp_seconds", nullptr,
   "The oldest of those volumes' last backups; 0 without any."},
  {"master/backup_age_secs", "", "agora_master_backup_age_seconds", nullptr,
   "The age of the newest verified backup; without one, the uptime."},
  {"master/backup_interval_secs", "", "agora_master_backup_interval_seconds",
   nullptr, "The time between scheduled backups; 0 if they are off."},
  {"master/backup_failing", "", "agora_master_backup_failing", nullptr,
   "1 if the last scheduled backup failed."},
  {"master/backup_failures", "", "agora_master_backup_failures_total", nullptr,
   "Scheduled backups that failed."},
  {"master/backup_upload_age_secs", "",
   "agora_master_backup_upload_age_seconds", nullptr,
   "The age of the last backup that this leader sent to the repository."},
  {"master/backup_files", "", "agora_master_backup_files", nullptr,
   "Backups that this master keeps."},
  {"master/backup_bytes", "", "agora_master_backup_bytes", nullptr,
   "The size of those backups."},
  {"master/images", "", "agora_master_images", nullptr,
   "Built images that this master keeps."},
  {"master/image_bytes", "", "agora_master_image_bytes", nullptr,
   "The size of those images."},
  {"master/missing_images", "", "agora_master_missing_images", nullptr,
   "Images that another master has, and this one has failed to copy."},
  {"master/project_requests_open", "", "agora_master_project_requests_open",
   nullptr,
   "Releases that this master prepares, and projects that it removes."},
  {"master/ca_expiry_secs", "", "agora_master_ca_expiry_timestamp_seconds",
   nullptr, "When the built-in CA expires."},
  {"master/key_since_secs", "", "agora_master_key_timestamp_seconds", nullptr,
   "When the cluster key came into use."},
  {"master/rotation_step", "", "agora_master_rotation_step", nullptr,
   "The step of a key rotation, from 1 to 3; 0 without one."},
  {"master/rotation_waiting", "", "agora_master_rotation_waiting", nullptr,
   "How many things that step waits for."},
  {"master/restore_unconfirmed", "", "agora_master_restore_unconfirmed",
   nullptr,
   "1 from a restore until an operator confirms that no agent is missing."},
  {"master/history_bytes", "", "agora_master_history_bytes", nullptr,
   "Estimated size of the history on disk."},
  {"master/history_use_bytes", "", "agora_master_history_use_bytes", nullptr,
   "The part of the history that holds measured use."},
  {"master/history_events", "", "agora_master_history_events_total", nullptr,
   "Events written to the history since this master started."},
  {"master/history_failing", "", "agora_master_history_failing", nullptr,
   "1 while this master cannot record its history."},
  {"master/history_gaps", "", "agora_master_history_gaps", nullptr,
   "Periods that the history lacks for all roles."},
  {"master/history_queue_bytes", "", "agora_master_history_queue_bytes",
   nullptr, "Size of the events that wait for the disk."},
  {"master/history_resets", "", "agora_master_history_resets_total", nullptr,
   "Damaged histories that were set aside."},
  {"master/external_volumes", "", "agora_master_external_volumes", nullptr,
   "Volumes of CSI drivers."},
  {"master/failing_external_volumes", "",
   "agora_master_failing_external_volumes", nullptr,
   "External volumes whose last controller call has failed."},
  {"master/external_attachments_", "", "agora_master_external_attachments",
   "state", "Attachments of external volumes to agents."},
  {"master/network_services", "", "agora_master_network_services", nullptr,
   "Services on the cluster network."},
  {"master/network_instances", "", "agora_master_network_instances", nullptr,
   "Instances of services on the cluster network."},
  {"master/network_subnets_", "", "agora_master_network_subnets", "state",
   "Subnets for agents on the cluster network."},
  {"master/network_agents_impaired", "", "agora_master_network_agents_impaired",
   nullptr, "Attached agents that start no task on the cluster network."},
  {"master/orphans", "", "agora_master_orphans", nullptr,
   "Tasks that agents hold and the log lacks."},
  {"master/tasks_", "ing", "agora_master_tasks", "state",
   "Tasks that have not ended."},
  {"master/tasks_", "unreachable", "agora_master_tasks", "state",
   "Tasks that have not ended."},
  {"master/tasks_", "", "agora_master_tasks_ended_total", "state", ended_help},
  {"master/credentials_", "", "agora_master_credentials", "kind",
   "Credentials that the log knows, expired ones included."},
  {"master/logins_", "", "agora_master_logins_total", "outcome",
   "Logins by single sign-on at this master."},
  {"master/relays_", "", "agora_master_relays_total", "outcome",
   "Connections to nodes that clients have asked this master to relay."},
  {"master/kills_", "", "agora_master_kills_total", "cause",
   "Tasks whose kill was requested since this master began to lead."},
  {"master/memory_kills", "", "agora_master_memory_kills_total", nullptr,
   "Tasks killed for exceeding their memory limit."},
  {"master/overload_waiting_bytes", "", "agora_master_overload_waiting_bytes",
   nullptr, "Size of the calls and updates that wait for the log."},
  {"master/overload_delayed_bodies", "",
   "agora_master_overload_delayed_bodies_total", nullptr,
   "Batches of calls or updates that had to wait for the log."},
  {"master/overload_closed_sessions", "",
   "agora_master_overload_closed_sessions_total", nullptr,
   "Sessions closed because too much waited for the log."},
  {"master/volumes_nearly_full", "", "agora_master_volumes_nearly_full",
   nullptr, "Volumes that hold at least 80 % of their size."},
  {"master/volumes_awaiting_data", "", "agora_master_volumes_awaiting_data",
   nullptr, "Volumes whose data is missing."},
  {"master/fullest_volume_ratio", "", "agora_master_fullest_volume_ratio",
   nullptr, "The highest ratio of a volume's data to its size."},
  {"system/disk_used_ratio", "", "agora_node_disk_used_ratio", nullptr,
   "The bytes or inodes in use on this node's fullest disk."},
  {"master/unusable_disks", "", "agora_master_unusable_disks", nullptr,
   "Mount and path disks that are missing or cannot be written."},
  {"master/volume_transfers_open", "", "agora_master_volume_transfers_open",
   nullptr, "Moves and restores of volumes in progress."},
  {"master/volume_transfers_", "", "agora_master_volume_transfers_total",
   "outcome", "Moves and restores that have ended under this leader."},
  {"master/disk_quota_reclaims", "", "agora_master_disk_quota_reclaims_total",
   nullptr, "Tasks killed, and sandboxes deleted, for disk quota."},
  {"master/messages_", "", "agora_master_messages_total", "type",
   "Messages from schedulers and agents to this leader."},
  {"master/slave_unreachable_completed", "", "agora_master_agents_lost_total",
   nullptr, "Agents that this leader has marked unreachable."},
  {"master/", "_total", "agora_master_resources", "resource",
   "Resources of attached agents; mem and disk in MiB."},
  {"master/", "_used", "agora_master_resources_used", "resource",
   "Resources of tasks and executors; mem and disk in MiB."},
  {"slave/registered", "", "agora_agent_registered", nullptr,
   "1 if this agent is attached to a leader."},
  {"slave/forwarded_connections", "", "agora_agent_forwarded_connections",
   nullptr, "Open connections of agora forward."},
  {"slave/impaired", "", "agora_agent_impaired", nullptr,
   "1 if this agent cannot start tasks."},
  {"slave/uptime_secs", "", "agora_agent_uptime_seconds", nullptr,
   "Time since the start."},
  {"slave/frameworks_active", "", "agora_agent_frameworks", nullptr,
   "Frameworks with a task or an executor here."},
  {"slave/cache_", "_bytes", "agora_agent_cache_bytes", "cache",
   "Size of the caches of downloads and images."},
  {"slave/cache_", "_entries", "agora_agent_cache_entries", "cache",
   "Files and images in those caches."},
  {"slave/network_interfaces_", "", "agora_agent_network_interfaces", "state",
   "Interfaces of containers in the bridge and in named networks."},
  {"slave/container_launch_errors", "", "agora_agent_launch_errors_total",
   nullptr, "Tasks whose container could not be started."},
  {"slave/executors_terminated", "", "agora_agent_executors_ended_total",
   nullptr, "Executors that have ended since this agent started."},
  {"slave/executors_", "ing", "agora_agent_executors", "state",
   "Custom executors, and those of task groups."},
  {"slave/tasks_", "ing", "agora_agent_tasks", "state",
   "Tasks that have not ended."},
  {"slave/tasks_", "", "agora_agent_tasks_ended_total", "state",
   "Tasks that have ended since this agent started."},
  {"slave/", "_total", "agora_agent_resources", "resource",
   "Resources of this agent; mem and disk in MiB."},
  {"slave/", "_used", "agora_agent_resources_used", "resource",
   "Resources of tasks and executors; mem and disk in MiB."},
  {"logs/served_lines", "", "agora_agent_served_log_lines_total", nullptr,
   "Lines of tasks' output that were sent to readers."},
  {"gc/path_removals_", "", "agora_agent_sandbox_removals_total", "outcome",
   "Attempts to delete a sandbox."},
  {"volumes/moved_bytes", "", "agora_agent_volume_move_bytes_total", nullptr,
   "Traffic of the volumes that have moved to this agent."},
  {"lending/lendable_", "", "agora_agent_lendable_resources", "resource",
   "What tasks reserve but do not use."},
  {"lending/evictions", "", "agora_agent_evictions_total", nullptr,
   "Borrowers that were evicted for memory."},
  {"firewall/guarded_ports", "", "agora_agent_guarded_ports", nullptr,
   "Ports that task-ports restricts."},
  {"firewall/problems", "", "agora_agent_firewall_problems", nullptr,
   "Packet rules that are not in force."},
  {"firewall/restorations", "", "agora_agent_rule_restorations_total", nullptr,
   "Flushes after which the agent has restored its table."},
  {"csi/drivers", "", "agora_agent_csi_drivers", nullptr,
   "CSI drivers that are ready."},
  {"csi/volumes_", "", "agora_agent_csi_volumes", "state",
   "CSI volumes on this agent."},
  {"shipping/lines_", "", "agora_agent_log_lines_total", "outcome",
   "Lines that were shipped, rejected by the receiver, or cut."},
  {"shipping/lost_", "", "agora_agent_log_losses_total", "of",
   "Bytes and sandboxes that were removed before they were shipped."},
  {"shipping/failing", "", "agora_agent_log_shipping_failing", nullptr,
   "1 if the last request to the receiver of logs has failed."},
  {"process/cpu_secs", "", "process_cpu_seconds_total", nullptr,
   "User and system CPU time."},
  {"process/rss_bytes", "", "process_resident_memory_bytes", nullptr,
   "Resident memory."},
});

} // namespace

void add_system_metrics(metric_values& values) {
  struct sysinfo machine {};
  ::sysinfo(&machine);
  constexpr double load_scale = 1U << SI_LOAD_SHIFT;
  values["system/load_1min"]
    = static_cast<double>(machine.loads[0]) / load_scale;
  values["system/load_5min"]
    = static_cast<double>(machine.loads[1]) / load_scale;
  values["system/load_15min"]
    = static_cast<double>(machine.loads[2]) / load_scale;
  values["system/mem_total_bytes"]
    = static_cast<double>(machine.totalram * machine.mem_unit);
  values["system/mem_free_bytes"]
    = static_cast<double>(machine.freeram * machine.mem_unit);
  values["system/cpus_total"] = std::thread::hardware_concurrency();
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  values["process/cpu_secs"]
    = static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec)
      + static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec)
          / 1e6;
  double virtual_pages = 0;
  double resident_pages = 0;
  std::ifstream{"/proc/self/statm"} >> virtual_pages >> resident_pages;
  values["process/rss_bytes"] = resident_pages * ::getpagesize();
}

void add_revocable_metrics(const std::string& node, metric_values& values) {
  for (const auto* resource : {"cpus", "mem", "disk", "gpus"})
    for (const auto* part : {"total", "used", "percent"})
      values.try_emplace(node + resource + "_revocable_" + part, 0);
}

void erase_activity_metrics(metric_values& values) {
  static constexpr std::array prefixes{
    "allocator/",       "gc/",
    "master/messages_", "master/operator_",
    "master/slave_",    "master/task_",
    "slave/container_", "slave/executors_terminated",
    "slave/invalid_",   "slave/valid_",
    "shipping/",        "volumes/moved_"};
  std::erase_if(values, [](const metric_values::value_type& entry) {
    const auto& name = entry.first;
    return (name.starts_with("slave/tasks_") && !name.ends_with("ing"))
           || std::ranges::any_of(prefixes, [&](const char* prefix) {
                return name.starts_with(prefix);
              });
  });
}

std::vector<metric> to_prometheus(const metric_values& values) {
  std::vector<metric> metrics;
  for (const auto& [name, value] : values) {
    const std::string_view full = name;
    const auto* rule
      = std::ranges::find_if(metric_rules, [&](const metric_rule& one) {
          return full.starts_with(one.before) && full.ends_with(one.after);
        });
    if (rule == metric_rules.end() || rule->name == nullptr)
      continue;
    auto& made = metrics.emplace_back(metric{rule->name, rule->help, value});
    // An ending with "_" is a unit; any other belongs to the value.
    auto cut = rule->before.size()
               + (rule->after.starts_with('_') ? rule->after.size() : 0);
    if (rule->label != nullptr)
      made.labels.emplace_back(
        rule->label, name.substr(rule->before.size(), name.size() - cut));
  }
  std::ranges::stable_sort(metrics, {}, &metric::name);
  return metrics;
}

} // namespace agora::mesos
