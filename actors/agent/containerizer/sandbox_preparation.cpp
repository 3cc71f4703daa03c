// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/sandbox_preparation.hpp"

#include "actors/agent/containerizer/hidden_disks.hpp"

#include <algorithm>

namespace agora {

namespace {

/// Whether the volume gets the owner of the image's directory that it covers.
bool has_owner_of_image(const container_config& config,
                        const volume_link& volume) {
  const auto& copied = config.options.image_volumes.copied_paths();
  return config.docker_defaults
         || std::ranges::any_of(
           config.options.volumes, [&](const volume_option& mount) {
             return mount.from == volume.container_path
                    && std::ranges::count(copied, mount.to) > 0;
           });
}

void end_preparation(containerizer_ptr self, const container_id& id,
                     result<sandbox_prepared> how) {
  if (!how)
    return cannot_start(self, id, how.error());
  auto needs_fetcher = !how->steps.empty();
  if (auto* held = find_container(self, id))
    held->fetch_steps = std::move(how->steps);
  phase_done(self, id, needs_fetcher);
}

void prepare_on_disks(containerizer_ptr self, const disk_job& job,
                      const sandbox_prepare& what) {
  const auto& options = self->state.options;
  auto how = std::make_shared<result<sandbox_prepared>>(sandbox_prepared{});
  on_disks(
    self, job, options.prepare_timeout,
    [how, what, files = options.files] {
      *how = files->prepare(what);
      return status{};
    },
    [self, how, id = what.container](const status& err) {
      end_preparation(self, id, err ? err : *how);
    });
}

} // namespace

void prepare_sandbox(containerizer_ptr self, const container_start& what) {
  const auto& state = self->state;
  auto id = what.container;
  sandbox_prepare files{id, what.sandbox,
                        what.user == state.options.own_user ? "" : what.user,
                        what.command, links_of(self, what.volumes)};
  // All copies share one thread, which a tenant must not hold up or wait for.
  files.fetcher_copies = what.config && what.config->confinement.has_tenant();
  // Like a shared volume, it keeps the owner that the image has given it.
  for (auto& volume : files.volumes)
    volume.shared |= what.config && has_owner_of_image(*what.config, volume);
  for (size_t i = 0; what.config && i < what.volumes.size(); ++i)
    for (const auto& [volume, data_id] : what.config->volume_data)
      if (volume == what.volumes[i].volume()->id)
        files.volumes[i].data_id = data_id;
  if (auto job = job_for_volumes(self, files.volumes); !job.disks.empty())
    return hide_disks(self, job.disks,
                      [self, id, job, files](const status& err) {
                        if (err)
                          end_preparation(self, id, err);
                        else if (find_container(self, id) != nullptr)
                          prepare_on_disks(self, job, files);
                      });
  const auto& keeper = what.command.uris().empty() || files.fetcher_copies
                         ? state.keepers.maker
                         : state.keepers.fetcher;
  self->request(keeper, state.options.prepare_timeout, std::move(files))
    .then(
      [self, id](sandbox_prepared& how) {
        end_preparation(self, id, std::move(how));
      },
      [self, id](const caf::error& reason) {
        end_preparation(self, id, reason);
      });
}

} // namespace agora
