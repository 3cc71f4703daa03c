// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/container_config.hpp"

#include "agora/session/agent.pb.h"

#include <chrono>
#include <map>
#include <set>

namespace agora {

/// Less than this does not count alone, so that a tenant whose volumes fill
/// its quota can still run tasks that write a few lines.
inline constexpr uint64_t uncounted_disk_bytes = uint64_t{1} << 20;

/// The files that no task uses, and that may count against a quota: retained
/// volumes and the sandboxes of ended tasks, by their paths.
using leftover_map
  = std::map<std::filesystem::path, session::UnrequestedDisk::Use>;

/// A container, and its sandbox or one of its volumes.
using used_directory = std::pair<container_id, std::filesystem::path>;

/// A used_directory, and the role whose disk quota applies; empty if none does.
struct place_user {
  container_id container;
  std::filesystem::path directory;
  std::string role;
  /// For a volume: the container's pod, if any, and the volume's size in bytes.
  std::string pod = {};
  uint64_t size = 0;
};

/// A directory that containers under a disk quota have left.
struct idle_place {
  /// Unique on its agent.
  std::string name;
  std::string role;
  /// Of the deleted files that were in it, and that something still holds.
  uint64_t bytes = 0;
  /// The running pod that has left this volume, if the volume has since grown
  /// beyond its size. Another container of the pod then holds one of its files.
  std::string overfilled_by = {};
};

struct idle_place_scan {
  /// The disk_link; empty for the root disk.
  std::filesystem::path disk;
  /// All containers that ran on that disk at the time `as_of`.
  std::vector<place_user> users;
  std::chrono::steady_clock::time_point as_of;
  /// The names of the places whose deleted files are to be truncated.
  std::set<std::string> to_truncate = {};
  /// The pods that have a running container.
  std::set<std::string> pods = {};
};

/// How urgently a disk needs room.
enum class disk_pressure {
  none,
  /// No more than its headroom is free.
  full,
  /// Half of the headroom is used too, and the disk has retained volumes. Only
  /// a command deletes those, so the disk takes no new work.
  needs_purge,
};

/// A container's sandbox or volume, whose size a scan checks.
struct scanned_directory {
  container_id container;
  container_config_ptr config;
  std::filesystem::path directory;
  /// The volume's path in its container. Empty for the sandbox, with which the
  /// container's image layer and /tmp are counted.
  std::string volume;
  /// In bytes; 0 for none.
  uint64_t limit = 0;
  /// Set by the meter.
  uint64_t used = 0;
  /// Its limit holds from this pressure on.
  disk_pressure limited_from = disk_pressure::none;
};

/// One scan of one disk. The disk_planner asks, and the disk_meter answers.
struct disk_scan {
  /// It also names the disk.
  idle_place_scan places;
  std::vector<scanned_directory> directories = {};
  /// The sandboxes of the containers whose open deleted files count.
  std::map<container_id, std::filesystem::path> holders = {};
  /// Where deleted files count whatever holds them, such as a socket's message.
  std::vector<used_directory> watched = {};
  /// By pod, the bytes of its shared files. The meter sets the values.
  std::map<std::string, uint64_t> shared_bytes = {};
  /// The disk's last ones, which the meter replaces; null in the first scan.
  /// They are shared with the meter's thread, since they may be many.
  std::shared_ptr<const leftover_map> leftovers = {};
  /// Set by the meter.
  std::vector<idle_place> idle = {};
  /// See set_pressure().
  disk_pressure pressure = disk_pressure::none;
  /// The bytes beyond which a container without `disk` may be stopped; 0 while
  /// the disk of the sandboxes has room.
  uint64_t scratch_limit = 0;
};

/// Measures what takes up disk, and decides nothing. From any thread; a disk
/// that hangs blocks only the calls that name it.
class disk_meter {
public:
  virtual ~disk_meter() = default;

  /// The shortest pause between two scans of a disk.
  virtual std::chrono::milliseconds interval() const = 0;

  /// Makes the sandbox of an ended container a leftover of `role`. That is
  /// recorded at once, since the agent may stop before its next scan.
  virtual void add_leftover(const std::filesystem::path& sandbox,
                            const std::string& role)
    = 0;

  // -- these block ------------------------------------------------------------

  /// Begins to note the deletions in the places of a new container.
  virtual void watch(const std::vector<place_user>& places) = 0;

  /// Without deleted files.
  virtual uint64_t bytes_in(const std::filesystem::path& directory) = 0;

  /// The VOLUMEs of a container's image that have data in its overlay.
  virtual std::vector<std::string> unkept_paths(const container_id& container)
    = 0;

  /// A disk may have only one scan at a time.
  virtual disk_scan measure(disk_scan scan) = 0;

  /// Frees the deleted files of the places in `to_truncate`, unless a container
  /// has used the place since `as_of`.
  virtual void truncate(const idle_place_scan& wanted) = 0;
};

/// Whether it is the sandbox of an ended task, and too small to count alone.
inline bool is_small_sandbox(const session::UnrequestedDisk::Use& one) {
  return one.has_ended() && one.bytes() < uncounted_disk_bytes;
}

} // namespace agora
