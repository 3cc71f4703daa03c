// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/closed_volumes.hpp"

#include "actors/agent/containerizer/disk_jobs.hpp"
#include "actors/agent/sandbox/volume_files.hpp"

#include <algorithm>
#include <filesystem>

namespace agora {

namespace {

bool closes_volumes(const container_start& what) {
  return what.config->confinement.user_namespace()
         && !what.config->options.image.empty();
}

/// Whether a container with volumes of the same role meets `condition`.
template <class Condition>
bool has_volume_neighbour(containerizer_ptr self, const container_start& what,
                          Condition condition) {
  return std::ranges::any_of(self->state.containers, [&](const auto& entry) {
    const auto& other = entry.second.what;
    return other.config
           && std::ranges::find_first_of(other.volumes, what.volumes, {},
                                         &resource_tag::role,
                                         &resource_tag::role)
                != other.volumes.end()
           && condition(other);
  });
}

bool has_closed_volume(containerizer_ptr self, const container_start& what) {
  return std::ranges::any_of(what.volumes, [&](const resource_tag& tag) {
    auto path = volume_directory(self->state.options.work_dir, tag);
    if (job_for_volume(self, path).disks.empty())
      return is_closed_for_good(path.parent_path());
    // The actor must not hang with the disk, on which the launch fails anyway.
    if (self->state.options.disks->check_responsive(disk_link_of(path)))
      return false;
    auto promise = std::make_shared<std::promise<bool>>();
    auto answer = promise->get_future();
    disk_chore(disk_link_of(path), "stat").lane(self).post([promise, path] {
      promise->set_value(is_closed_for_good(path.parent_path()));
    });
    return answer.wait_for(std::chrono::seconds{1}) == std::future_status::ready
           && answer.get();
  });
}

/// Only a secure cluster has user namespaces, and names a task's role.
bool may_meet_closed_volumes(containerizer_ptr self,
                             const container_start& what) {
  return self->state.options.host && what.config
         && what.config->confinement.has_role() && !what.volumes.empty();
}

bool needs_open_volumes(containerizer_ptr self, const container_start& what) {
  const auto& user = what.config->user;
  return !user.empty() && user != self->state.options.own_user
         && uses_host_paths(self, what);
}

} // namespace

bool uses_host_paths(containerizer_ptr self, const container_start& what) {
  const auto& options = self->state.options;
  // The agent's settings may have changed since a container was started.
  const auto* held = find_container(self, what.container);
  std::error_code ended;
  auto has_our_mounts
    = held != nullptr
      && std::filesystem::equivalent(
        "/proc/" + std::to_string(held->process.task.pid) + "/ns/mnt",
        "/proc/self/ns/mnt", ended);
  return has_our_mounts || !options.host->isolates(*what.config)
         || options.host->support().missing().contains("namespaces");
}

void isolate_for_closed_volumes(containerizer_ptr self, container_start& what) {
  if (!may_meet_closed_volumes(self, what) || !needs_open_volumes(self, what)
      || !(has_closed_volume(self, what)
           || has_volume_neighbour(self, what, closes_volumes)))
    return;
  auto config = std::make_shared<container_config>(*what.config);
  config->wants_isolation = true;
  what.config = std::move(config);
}

status check_closed_volumes(containerizer_ptr self,
                            const container_start& what) {
  if (!may_meet_closed_volumes(self, what))
    return {};
  auto needs_open = [self](const container_start& one) {
    return needs_open_volumes(self, one);
  };
  if (needs_open(what) && has_closed_volume(self, what))
    return fail(
      errc::permission_denied,
      "its role's volumes have been used in a user namespace, so only an "
      "isolated task can reach them, and this agent has no namespaces");
  if (closes_volumes(what) && has_volume_neighbour(self, what, needs_open))
    return fail(
      errc::conflict,
      "a task of its role runs on this agent without isolation, and would lose "
      "its volumes to a user namespace; restart that task first");
  return {};
}

} // namespace agora
