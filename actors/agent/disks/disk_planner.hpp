// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/disks/disk_meter.hpp"
#include "actors/container/container_machine.hpp"
#include "runtime/contract/restore_states.hpp"

#include <optional>

namespace agora {

/// The agent's containers at one moment. It refers to the caller's data.
struct disk_users {
  struct user {
    /// Its `config` is set.
    const container_start& what;
    container_phase phase;
    bool is_isolated;
    /// Those that were mounted read-only because they are overfull.
    const std::set<std::filesystem::path>& overfull_volumes;
  };

  std::map<container_id, user> containers;
  /// Unset until the containers of the last agent process are known.
  std::optional<std::chrono::steady_clock::time_point> as_of;
};

/// What the agent must do. A container that it names may have ended.
struct disk_orders {
  struct kill {
    container_id container;
    /// For the task's status.
    std::string reason;
  };

  std::vector<kill> kills;
  /// At most one for each disk.
  std::vector<idle_place_scan> truncations;
  leftover_map removals;
  /// The files of a stopped container still fill the disk.
  bool collects_sandboxes = false;
};

/// Decides what is measured, killed, truncated, removed and reported. It does
/// no I/O, and remembers only the last scan of each disk.
///
///   plan_scan -> disk_meter -> judge -> kills
///                                v
///                              report -> master -> reclaim -> kills,
///                                                    truncations, removals
///
/// The agent enforces each container's own limits. A quota spans all agents, so
/// disk that nobody has requested is only reported, and the master chooses what
/// must go. A disk is named by its disk_link; that of the root disk is empty.
class disk_planner {
public:
  /// One message must hold a report.
  static constexpr int report_limit = disk_report_limit;
  /// From this sum on, a role's small sandboxes are reported.
  static constexpr uint64_t uncounted_sandboxes_bytes = uint64_t{16} << 20;

  explicit disk_planner(std::filesystem::path work_dir = {})
    : work_dir_(std::move(work_dir)) {
  }

  /// Chooses what to measure: the sandboxes and volumes of isolated containers
  /// that run.
  /// - A tenant's container counts while it fetches, since a download could
  ///   fill the disk for hours before its task runs.
  /// - A sandbox without `disk` counts only on a full disk, and under a quota,
  ///   which it would otherwise escape. Deleted files count only under a quota.
  /// - A mount disk is its own limit, and may be too large to scan.
  /// - An overfull volume is left out while it is mounted read-only, so that
  ///   its task lives to copy the data out. The fetcher could still write it.
  /// - No place is idle until the containers are recovered, or a restart would
  ///   truncate the files of running tasks.
  disk_scan plan_scan(const disk_users& users,
                      const std::filesystem::path& disk) const;

  /// Kills the containers that are over a limit, and remembers the rest of the
  /// scan. `users` are those of now, since a scan may take long. It adds the
  /// shared files to the sandboxes in `measured`.
  /// - On a full disk, it kills only the container that is furthest beyond its
  ///   request, since that may free enough. Its sandbox competes until it has
  ///   been removed, or the next scan would kill another one for those files.
  /// - Without a quota, a pod's shared files count for each of its containers.
  ///   Under a quota they count once, or the tenant would pay several times:
  ///   they fill what the containers leave of their requests, and one container
  ///   takes the rest, if possible one without `disk`.
  /// - A pod is killed if the volume of its ended container grows beyond its
  ///   size. A sibling that holds a file there would otherwise have no limit.
  disk_orders judge(const disk_users& users, disk_scan& measured);

  /// The volumes to measure before a container starts. Each start could
  /// otherwise add to a volume beyond its size, until the next scan.
  std::vector<scanned_directory> plan_start(const container_start& what) const;

  /// Whether a container without volumes must not start, because the root disk
  /// needs a purge. What serves a running container or a volume always starts.
  bool lacks_room(const container_start& what) const;

  /// The directories of the container's volumes whose disks need a purge. The
  /// container starts only if they exist: an app can always reach its data.
  std::vector<std::filesystem::path>
  volumes_without_room(const container_start& what) const;

  /// The unrequested disk that the last scans have found.
  /// - Uses below uncounted_disk_bytes are left out. But a role's small
  ///   sandboxes add up to one use, or many short tasks would escape the quota.
  ///   Each retained volume is reported, so that it can be purged.
  /// - Beyond report_limit tenants take turns, so that none can hide another's
  ///   uses, or its own large ones, behind many small ones.
  session::UnrequestedDisk report() const;

  /// Carries out the master's choice among the reported uses. Files go only if
  /// the last scan has found them for that role, so a late or wrong message
  /// removes nothing else. The master never names a path.
  disk_orders reclaim(const disk_users& users,
                      const session::UnrequestedDisk& chosen) const;

private:
  struct scanned_disk {
    /// The containers without `disk`.
    session::UnrequestedDisk running;
    std::shared_ptr<const leftover_map> leftovers;
    /// The deleted files of idle places count like sandboxes. By their names.
    leftover_map idle;
    disk_pressure pressure = disk_pressure::none;
  };

  disk_pressure pressure_of(const std::filesystem::path& disk) const;

  void relieve(const disk_users& users, const disk_scan& measured,
               disk_orders& orders);

  idle_place_scan plan_places(const disk_users& users,
                              const std::filesystem::path& disk) const;

  std::filesystem::path work_dir_;
  std::map<std::filesystem::path, scanned_disk> disks_;
  /// The last sandbox whose container was killed because the disk is full.
  std::optional<scanned_directory> stopped_;
};

/// Completes a planned scan, and drops the directories that are not limited at
/// this pressure. Measuring them every few seconds would be wasted.
void set_pressure(disk_scan& scan, disk_pressure pressure,
                  uint64_t scratch_limit);

inline bool exceeds_limit(const scanned_directory& measured) {
  return measured.limit > 0 && measured.used > measured.limit;
}

/// For the status of a task whose directory is over its limit.
std::string describe_excess(const scanned_directory& one);

/// Cuts the report to `limit` uses. The roles below each role take turns, so a
/// tenant gains nothing by having many. Each gives its largest use first.
void trim_fairly(session::UnrequestedDisk& report, int limit);

/// The container's volumes, apart from mount disks.
std::vector<scanned_directory>
limited_volumes(const std::filesystem::path& work_dir,
                const container_start& what);

/// Those volumes, and the sandbox if a quota applies.
std::vector<place_user> places_used_by(const std::filesystem::path& work_dir,
                                       const container_start& what);

/// Whether a task under a quota gets the volume read-only. Each start could
/// otherwise add to the volume until the next scan. Up to twice the size, the
/// task gets the chance to delete the excess.
inline bool is_overfull(const scanned_directory& volume, uint64_t bytes) {
  return bytes / 2 > volume.limit;
}

} // namespace agora
