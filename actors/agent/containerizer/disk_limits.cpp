// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/disk_limits.hpp"

#include "actors/agent/containerizer/container_phases.hpp"

#include <algorithm>

namespace agora {

namespace {

struct disk_scan {
  container_id container;
  std::filesystem::path directory;
  /// Empty for the sandbox, with which the container's root is counted.
  std::string volume;
  uint64_t limit = 0;
  uint64_t used = 0;
};

std::vector<disk_scan> disks_to_scan(containerizer_ptr self) {
  std::vector<disk_scan> all;
  for (const auto& [id, which] : self->state.containers) {
    if (which.machine.phase() != container_phase::running
        || !is_isolated(self, which))
      continue;
    const auto& what = which.what;
    if (what.config->resources.disk > 0)
      all.push_back({id, what.sandbox, {}, what.config->resources.disk});
    auto links = links_of(self, what.volumes);
    for (size_t i = 0; i < links.size(); ++i)
      all.push_back(
        {id, links[i].directory, links[i].container_path,
         static_cast<uint64_t>(what.volumes[i].volume()->size.milli()) / 1000
           << 20});
  }
  return all;
}

void enforce(containerizer_ptr self, const disk_scan& scan) {
  auto* which = find_container(self, scan.container);
  if (which == nullptr)
    return;
  if (scan.volume.empty())
    which->disk_used = scan.used;
  if (scan.limit == 0 || scan.used <= scan.limit)
    return;
  advance(self, scan.container,
          which->machine.limit_exceeded(
            v1::TaskStatus::REASON_CONTAINER_LIMITATION_DISK,
            (scan.volume.empty()
               ? "it exceeded its disk limit of "
               : "its volume " + scan.volume + " exceeded its size of ")
              + mebibytes(scan.limit) + ", with " + mebibytes(scan.used)));
}

void scan_disks_after(containerizer_ptr self, std::chrono::nanoseconds pause);

void scan_disks(containerizer_ptr self) {
  on_host(
    self, self->state.slow_jobs,
    [wanted = disks_to_scan(self)](
      container_host& host) -> result<std::vector<disk_scan>> {
      auto scans = wanted;
      for (auto& scan : scans)
        scan.used = host.disk_usage(scan.directory, scan.volume.empty()
                                                      ? scan.container
                                                      : container_id{});
      return scans;
    },
    [self,
     begun = self->clock().now()](const result<std::vector<disk_scan>>& scans) {
      for (const auto& scan : scans ? *scans : std::vector<disk_scan>{})
        enforce(self, scan);
      // Scans take at most a fifth of one core.
      scan_disks_after(self, 4 * (self->clock().now() - begun));
    });
}

void scan_disks_after(containerizer_ptr self, std::chrono::nanoseconds pause) {
  self->delayed_send(self,
                     std::max<std::chrono::nanoseconds>(
                       pause, self->state.options.host->disk_interval()),
                     actor_continuation{[self] {
                       scan_disks(self);
                     }});
}

} // namespace

void watch_disks(containerizer_ptr self) {
  if (const auto& host = self->state.options.host;
      host && host->disk_interval().count() > 0)
    scan_disks_after(self, {});
}

} // namespace agora
