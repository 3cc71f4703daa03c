// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/disk_limits.hpp"

#include "actors/agent/containerizer/container_phases.hpp"
#include "actors/agent/containerizer/disk_cleanup.hpp"
#include "actors/agent/containerizer/disk_jobs.hpp"
#include "actors/agent/disks/retained_scan.hpp"
#include "actors/agent/sandbox/retained_volumes.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/logfmt.hpp"

#include <algorithm>
#include <utility>

namespace agora {

namespace {

/// Null if disks are not scanned.
disk_meter* meter_of(containerizer_ptr self) {
  const auto& host = self->state.options.host;
  return host ? host->meter() : nullptr;
}

disk_users disk_users_of(containerizer_ptr self) {
  disk_users users;
  for (const auto& [id, which] : self->state.containers)
    if (which.what.config)
      users.containers.emplace(
        id, disk_users::user{which.what,
                             runs_init(which) ? container_phase::running
                                              : which.machine.phase(),
                             is_isolated(self, which), which.overfull_volumes});
  if (self->state.has_swept)
    users.as_of = std::chrono::steady_clock::now();
  return users;
}

/// cgroup v1 refuses a limit below what is in use, where v2 kills.
void enforce_lowered_memory(containerizer_ptr self,
                            const container_start& what) {
  self->state.options.host->resize(what.container, *what.config);
  on_host(
    self, self->state.slow_jobs,
    [id = what.container](container_host& host) -> result<uint64_t> {
      v1::ResourceStatistics usage;
      host.read_usage(id, usage);
      return usage.mem_total_bytes();
    },
    [self, id = what.container,
     config = what.config](const result<uint64_t>& used) {
      auto* which = find_container(self, id);
      auto limit = config->resources.memory_limit;
      if (used && *used > limit && which != nullptr
          && which->what.config->resources.memory_limit == limit)
        kill_over_limit(self, id,
                        v1::TaskStatus::REASON_CONTAINER_LIMITATION_MEMORY,
                        "it exceeded its memory limit of " + mebibytes(limit)
                          + " when tasks ended, with " + mebibytes(*used));
    });
}

/// Runs `work(host)` where it holds up no other disk.
template <class Work, class Then>
void on_scan_thread(containerizer_ptr self, const std::filesystem::path& link,
                    Work work, Then then) {
  if (link.empty())
    on_host(self, self->state.slow_jobs, std::move(work), std::move(then));
  else
    on_host(self, disk_chore(link, "scan").lane(self), std::move(work),
            std::move(then));
}

/// Runs slow work that is given up if its disk hangs.
void try_slow_work(containerizer_ptr self, const disk_job& job,
                   const std::function<status()>& work,
                   const disk_continuation& then) {
  constexpr std::chrono::hours slow_work_timeout{1};
  if (job.disks.empty())
    on_thread(self, self->state.slow_jobs, work, then);
  else
    on_disks(self, job, slow_work_timeout, work, then);
}

void delete_retained(containerizer_ptr self,
                     const std::filesystem::path& path) {
  try_slow_work(
    self, job_for_volume(self, path), std::bind_front(discard_retained, path),
    [self](const status& err) {
      if (err)
        logfmt::warn("retained volume not deleted reason={}", describe(err));
      purge_destroyed_volumes(self);
    });
}

void carry_out(containerizer_ptr self, const disk_orders& orders) {
  for (const auto& [id, reason] : orders.kills)
    kill_over_limit(self, id, v1::TaskStatus::REASON_CONTAINER_LIMITATION_DISK,
                    reason);
  for (const auto& plan : orders.truncations)
    on_scan_thread(
      self, plan.disk,
      [plan](container_host& host) {
        host.meter()->truncate(plan);
        return status{};
      },
      // What is left is in the next report.
      [](const status&) {});
  sandbox_remove garbage;
  for (const auto& [path, use] : orders.removals) {
    if (use.has_retained()) {
      logfmt::info("retained volume purged path={}", path.string());
      delete_retained(self, path);
      continue;
    }
    if (!is_small_sandbox(use))
      logfmt::warn("files over a disk quota deleted path={} bytes={}",
                   path.string(), use.bytes());
    garbage.sandboxes.push_back(path);
  }
  if (!garbage.sandboxes.empty())
    self->send(self->state.keepers.janitor, std::move(garbage));
  if (orders.collects_sandboxes && self->state.is_recovered)
    collect_garbage_now(self);
}

/// Old sandboxes go from the headroom on. They must get their turn first, or a
/// busy agent's logs would stop a database.
bool is_past_headroom(double used, double headroom) {
  return used >= 1 - headroom + std::min(0.01, headroom / 10);
}

/// Freeing less than 1 % of a disk is worth neither a task nor a purge.
/// @returns 0 if the disk's size is unknown.
uint64_t notable_bytes(const std::filesystem::path& disk) {
  std::error_code code;
  auto space = std::filesystem::space(disk, code);
  return code ? 0 : space.capacity / 100;
}

/// As of the scan before.
uint64_t retained_bytes(const disk_scan& scan) {
  uint64_t bytes = 0;
  if (scan.leftovers)
    for (const auto& [path, use] : *scan.leftovers)
      bytes += use.has_retained() ? use.bytes() : 0;
  return bytes;
}

disk_pressure read_pressure(sandbox_files& files,
                            const std::filesystem::path& root, double headroom,
                            uint64_t retained) {
  auto used = files.disk_used(root);
  if (!is_past_headroom(used, headroom))
    return disk_pressure::none;
  return used >= 1 - headroom / 2 && retained > notable_bytes(root)
           ? disk_pressure::needs_purge
           : disk_pressure::full;
}

/// See disk_scan::scratch_limit.
uint64_t read_scratch_limit(sandbox_files& files,
                            const std::filesystem::path& sandboxes,
                            double headroom) {
  return is_past_headroom(files.disk_used(sandboxes), headroom)
           ? notable_bytes(sandboxes)
           : 0;
}

/// What a task has written to a VOLUME of its image would be retained, so a
/// stop frees nothing, and bars its successor. A quota still needs the
/// measurement.
void spare_unkept_data(disk_scan& scan, disk_meter& meter) {
  std::erase_if(scan.directories, [&](const scanned_directory& directory) {
    return directory.volume.empty() && directory.limit == 0
           && !directory.config->confinement.has_disk_role()
           && !meter.unkept_paths(directory.container).empty();
  });
}

status no_room_for_new_work() {
  return fail(errc::limit_reached,
              "the agent's disk is nearly full; free space there, or delete "
              "old data with `agora volume retained` and `agora volume purge`");
}

std::filesystem::path root_of_disk(containerizer_ptr self,
                                   const std::filesystem::path& link) {
  return link.empty() ? volume_root(self->state.options.work_dir) : link;
}

/// Ends the locking phase of a container whose volumes have been measured.
void admit_volumes(containerizer_ptr self, const container_id& id,
                   const std::vector<scanned_directory>& measured) {
  auto* which = find_container(self, id);
  for (const auto& one : measured) {
    if (which == nullptr || !exceeds_limit(one))
      continue;
    if (one.limited_from != disk_pressure::none)
      return cannot_start(self, id,
                          fail(errc::limit_reached, describe_excess(one)));
    if (is_overfull(one, one.used)) {
      logfmt::warn("overfull volume mounted read-only path={}",
                   one.directory.string());
      which->overfull_volumes.insert(one.directory);
    }
  }
  phase_done(self, id);
}

/// The scan of the root disk reports for all.
void finish_scan(containerizer_ptr self, disk_scan& measured) {
  auto& state = self->state;
  carry_out(self, state.disk_policy.judge(disk_users_of(self), measured));
  for (const auto& one : measured.directories)
    if (auto* which = find_container(self, one.container);
        which != nullptr && one.volume.empty())
      which->disk_used = one.used;
  if (auto agent = caf::actor_cast<agent_actor>(state.options.agent);
      agent && measured.places.disk.empty())
    self->send(agent, state.disk_policy.report());
}

void scan_disk_after(containerizer_ptr self, const std::filesystem::path& link,
                     std::chrono::nanoseconds pause);

/// @param link Of a mount or path disk; empty for the root disk.
void scan_disk(containerizer_ptr self, const std::filesystem::path& link) {
  auto& state = self->state;
  for (const auto& [id, which] : state.containers)
    if (link.empty() && which.machine.phase() == container_phase::running
        && is_isolated(self, which) && !which.what.config->executor.empty()
        && which.what.config->confinement.caps_memory())
      enforce_lowered_memory(self, which.what);
  on_scan_thread(
    self, link,
    [wanted = state.disk_policy.plan_scan(disk_users_of(self), link),
     root = root_of_disk(self, link),
     sandboxes = sandbox_root(state.options.work_dir),
     files = state.options.files, headroom = state.options.gc.disk_headroom](
      container_host& host) -> result<disk_scan> {
      auto scan = wanted;
      set_pressure(scan,
                   read_pressure(*files, root, headroom, retained_bytes(scan)),
                   scan.places.disk.empty()
                     ? read_scratch_limit(*files, sandboxes, headroom)
                     : 0);
      spare_unkept_data(scan, *host.meter());
      return host.meter()->measure(std::move(scan));
    },
    [self, link, begun = self->clock().now()](result<disk_scan> measured) {
      if (measured)
        finish_scan(self, *measured);
      // A disk's scans take at most a fifth of one core.
      scan_disk_after(self, link, 4 * (self->clock().now() - begun));
    });
}

void scan_disk_after(containerizer_ptr self, const std::filesystem::path& link,
                     std::chrono::nanoseconds pause) {
  // A scan may have hung for days.
  constexpr std::chrono::nanoseconds longest_pause = std::chrono::hours{1};
  self->delayed_send(
    self,
    std::max<std::chrono::nanoseconds>(std::min(pause, longest_pause),
                                       meter_of(self)->interval()),
    actor_continuation{[self, link] {
      scan_disk(self, link);
    }});
}

/// Takes the place of scan_disk() on an agent without a meter, whose retained
/// volumes could otherwise never be purged.
void watch_retained(containerizer_ptr self, const std::filesystem::path& link) {
  on_thread(
    self, disk_chore(link, "scan").lane(self),
    [wanted = self->state.disk_policy.plan_scan({}, link),
     root = root_of_disk(self, link)]() -> result<disk_scan> {
      return scan_retained(wanted, root);
    },
    [self, link](result<disk_scan> measured) {
      constexpr std::chrono::seconds listing_interval{5};
      if (measured)
        finish_scan(self, *measured);
      self->delayed_send(self, listing_interval,
                         actor_continuation{[self, link] {
                           watch_retained(self, link);
                         }});
    });
}

} // namespace

void watch_disks(containerizer_ptr self) {
  if (meter_of(self) == nullptr) {
    // A simulated agent has no disks.
    if (self->state.options.disks == nullptr)
      return;
    for (const auto& entry : self->state.disks)
      watch_retained(self, entry.first);
    return watch_retained(self, {});
  }
  for (const auto& entry : self->state.disks)
    scan_disk(self, entry.first); // At once, so that the first report has it.
  scan_disk_after(self, {}, {});
}

void count_sandbox(containerizer_ptr self, const container_start& ended) {
  if (ended.config && !ended.shares_sandbox && ended.parent.empty())
    count_sandbox(self, ended.sandbox, ended.config->confinement.disk_role());
}

void count_sandbox(containerizer_ptr self, const std::filesystem::path& sandbox,
                   const std::string& disk_role) {
  if (!disk_role.empty() && meter_of(self) != nullptr)
    meter_of(self)->add_leftover(sandbox, disk_role);
}

void reclaim_disk(containerizer_ptr self,
                  const session::UnrequestedDisk& what) {
  carry_out(self, self->state.disk_policy.reclaim(disk_users_of(self), what));
}

void find_overfull_volumes(containerizer_ptr self, const container_id& id) {
  const auto* which = find_container(self, id);
  if (which == nullptr || meter_of(self) == nullptr || !which->what.config)
    return phase_done(self, id);
  auto volumes = std::make_shared<std::vector<scanned_directory>>();
  if (self->state.options.host->isolates(*which->what.config))
    *volumes = self->state.disk_policy.plan_start(which->what);
  auto existing = self->state.disk_policy.volumes_without_room(which->what);
  if (volumes->empty() && existing.empty())
    return phase_done(self, id);
  try_slow_work(
    self, job_for_volumes(self, links_of(self, which->what.volumes)),
    [volumes, existing, host = self->state.options.host] {
      for (const auto& directory : existing)
        if (std::error_code ignored;
            !std::filesystem::exists(directory, ignored))
          return no_room_for_new_work();
      for (auto& one : *volumes)
        one.used = host->meter()->bytes_in(one.directory);
      return status{};
    },
    [self, id, volumes](const status& err) {
      if (err)
        return cannot_start(self, id, err);
      admit_volumes(self, id, *volumes);
    });
}

status check_disk_room(containerizer_ptr self, const container_start& what) {
  return self->state.disk_policy.lacks_room(what) ? no_room_for_new_work()
                                                  : status{};
}

} // namespace agora
