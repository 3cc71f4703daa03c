// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/hidden_disks.hpp"

#include "actors/agent/containerizer/closed_volumes.hpp"
#include "actors/agent/sandbox/mount_table.hpp"

#include <algorithm>

namespace agora {

namespace {

namespace fs = std::filesystem;

using chore_factory
  = std::function<status()> (*)(containerizer_ptr, const fs::path&);

/// As a backup task has, with the operator's consent.
bool has_host_volume_at(const container_options& options,
                        const fs::path& directory) {
  return std::ranges::any_of(options.volumes, [&](const volume_option& volume) {
    auto target = (fs::path{volume.to} / "").parent_path();
    return volume.source == volume_option::kind::host
           && (is_at_or_below(directory, target)
               || is_at_or_below(target, directory));
  });
}

std::function<status()> cover_chore(containerizer_ptr self,
                                    const fs::path& link) {
  std::error_code unclaimed;
  auto directory = fs::read_symlink(link, unclaimed).parent_path();
  std::vector<process_identity> tasks;
  for (const auto& [id, which] : self->state.containers)
    if (const auto& config = which.what.config;
        which.machine.phase() == container_phase::running
        && is_isolated(self, which) && config->options.image.empty()
        && !has_host_volume_at(config->options, directory))
      tasks.push_back(which.process.task);
  return [link, tasks, cover = self->state.disks.at(link).cover] {
    cover->apply(link, tasks);
    return status{};
  };
}

/// Files are fetched as the task's user, by the host's paths. Only an output
/// file with a directory can lead into a volume.
bool may_fetch_into_volume(const held_container& which) {
  return which.machine.phase() <= container_phase::fetching
         && std::ranges::any_of(which.what.command.uris(), [](const auto& uri) {
              return fs::path{uri.output_file()}.has_parent_path();
            });
}

std::function<status()> restriction_chore(containerizer_ptr self,
                                          const fs::path& link) {
  const auto& state = self->state;
  std::map<fs::path, bool> used;
  for (const auto& [id, which] : state.containers)
    for (const auto& volume : links_of(self, which.what.volumes))
      if (which.what.config && !which.end
          && disk_link_of(volume.directory) == link)
        used[volume.directory.parent_path()]
          |= may_fetch_into_volume(which) || uses_host_paths(self, which.what);
  // Without tenants, scripts on the host keep their access.
  auto has_tenants = std::ranges::any_of(state.containers, [](const auto& one) {
    const auto& config = one.second.what.config;
    return config && config->confinement.has_tenant();
  });
  // A task that has not been taken over yet may need its directory open.
  return [link, used, has_tenants,
          is_due = state.options.is_secure && state.is_recovered] {
    return is_due ? restrict_role_directories(link, used, has_tenants)
                  : status{};
  };
}

void repeat_chore(containerizer_ptr self, const disk_job& job,
                  chore_factory make) {
  on_thread(self, job.lane(self), make(self, *job.disks.begin()),
            [self, job, make](const status&) {
              self->delayed_send(self, std::chrono::seconds{1},
                                 actor_continuation{[self, job, make] {
                                   repeat_chore(self, job, make);
                                 }});
            });
}

} // namespace

void keep_disks_hidden(containerizer_ptr self) {
  if (!self->state.options.host)
    return;
  for (const auto& entry : self->state.disks) {
    repeat_chore(self, disk_chore(entry.first, "cover"), cover_chore);
    if (self->state.options.is_secure)
      repeat_chore(self, disk_chore(entry.first, "restrict"),
                   restriction_chore);
  }
}

void hide_disks(containerizer_ptr self, std::set<fs::path> links,
                const disk_continuation& then) {
  // A cover depends on the mounts of other tasks, which must not stop a launch.
  constexpr std::chrono::seconds cover_timeout{10};
  if (links.empty() || !self->state.options.host)
    return then({});
  self->state.is_recovered = true;
  auto link = links.extract(links.begin()).value();
  // NOLINTNEXTLINE(*.NewDeleteLeaks): it misreads a captured std::function.
  auto go_on = [self, links, then](const status& err) {
    return err ? then(err) : hide_disks(self, links, then);
  };
  on_disks(self, disk_chore(link, "cover"), cover_timeout,
           cover_chore(self, link), [self, link, go_on](const status&) {
             on_disks(self, disk_chore(link, "restrict"),
                      self->state.options.prepare_timeout,
                      restriction_chore(self, link), go_on);
           });
}

void avoid_busy_disks(containerizer_ptr self, isolation_spec& spec) {
  const auto& state = self->state;
  std::set<fs::path> responsive;
  for (std::error_code unclaimed; const auto& entry : state.disks)
    if (!state.options.disks->check_responsive(entry.first)
        && !state.lanes.is_busy(disk_chore(entry.first, "cover").key))
      responsive.insert(fs::read_symlink(entry.first, unclaimed).parent_path());
  for (auto& mount : spec.mounts)
    if (mount.what == mount_spec::kind::cover_disk
        && !responsive.contains(mount.target))
      mount.what = mount_spec::kind::cover_cached;
}

} // namespace agora
