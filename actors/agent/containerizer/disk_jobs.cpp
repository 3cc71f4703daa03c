// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/disk_jobs.hpp"

namespace agora {

namespace {

struct disk_wait {
  std::set<std::filesystem::path> disks;
  std::chrono::steady_clock::time_point deadline;
  disk_continuation then;
  /// The only member that the job's thread reads.
  std::atomic<bool> is_over = false;

  void end(const status& outcome) {
    if (!is_over.exchange(true))
      std::exchange(then, nullptr)(outcome);
  }
};

void watch_disk_wait(containerizer_ptr self,
                     const std::shared_ptr<disk_wait>& wait) {
  for (const auto& link : wait->disks)
    if (auto err = self->state.options.disks->check_responsive(link))
      wait->end(err);
  if (self->clock().now() >= wait->deadline)
    wait->end(
      fail(errc::timeout, "the work on its volume's disk has timed out"));
  if (!wait->is_over)
    self->delayed_send(self, std::chrono::seconds{1},
                       actor_continuation{[self, wait] {
                         watch_disk_wait(self, wait);
                       }});
}

} // namespace

lane_slot disk_job::lane(containerizer_ptr self) const {
  std::string name;
  for (const auto& link : disks)
    name += link.filename();
  return {self->state.lanes, name, key};
}

disk_job job_for_volumes(containerizer_ptr self,
                         const std::vector<volume_link>& volumes) {
  disk_job job;
  for (const auto& volume : volumes)
    if (auto link = disk_link_of(volume.directory);
        self->state.disks.contains(link)) {
      job.disks.insert(link);
      job.key = volume.directory;
    }
  // While one of its disks hangs, it must not block a volume on another.
  if (job.disks.size() > 1)
    job.key += job.lane(self).name;
  return job;
}

disk_job job_for_volume(containerizer_ptr self,
                        const std::filesystem::path& directory) {
  return job_for_volumes(self, {{directory, {}, false}});
}

disk_job disk_chore(const std::filesystem::path& link, const char* name) {
  return {{link}, name + link.string()};
}

void on_disks(containerizer_ptr self, const disk_job& job,
              std::chrono::milliseconds timeout, std::function<status()> work,
              disk_continuation then) {
  auto wait = std::make_shared<disk_wait>();
  wait->disks = job.disks;
  wait->deadline = self->clock().now() + timeout;
  wait->then = std::move(then);
  watch_disk_wait(self, wait);
  if (!wait->is_over)
    on_thread(
      self, job.lane(self),
      [wait, work = std::move(work)] {
        return wait->is_over ? status{} : work();
      },
      [wait](const status& outcome) {
        wait->end(outcome);
      });
}

} // namespace agora
