// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/disk_cleanup.hpp"

#include "actors/agent/containerizer/disk_jobs.hpp"
#include "actors/agent/sandbox/retained_volumes.hpp"
#include "actors/agent/sandbox/sandbox_gc_policy.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/logfmt.hpp"

#include <set>
#include <utility>

namespace agora {

namespace {

/// Requests that arrive during a purge are merged into one.
void purge_disk(containerizer_ptr self, const volumes_purge& what) {
  auto& disk = self->state.disks.at(what.root);
  if (std::exchange(disk.is_purging, true)) {
    if (what.is_expired || !disk.next_purge)
      disk.next_purge = what;
    return;
  }
  on_thread(
    self, disk_chore(what.root, "purge").lane(self),
    [what] {
      collect_volumes(what);
      return status{};
    },
    [self, &disk](const status&) {
      disk.is_purging = false;
      if (auto next = std::exchange(disk.next_purge, std::nullopt))
        purge_disk(self, *next);
    });
}

void purge_all_disks(containerizer_ptr self, const volumes_purge& what) {
  self->send(self->state.keepers.janitor, what);
  for (const auto& entry : self->state.disks)
    purge_disk(self, {entry.first, what.is_expired});
}

/// @param change What a keeper does for the request.
template <class Request>
void change_volume(containerizer_ptr self, const Request& what,
                   status (*change)(const Request&),
                   std::chrono::milliseconds timeout,
                   const disk_continuation& then) {
  if (auto job = job_for_volume(self, what.directory); !job.disks.empty())
    return on_disks(self, job, timeout, std::bind_front(change, what), then);
  request_status(self, self->state.keepers.maker, timeout, what, then);
}

void expire_retained_volumes(containerizer_ptr self, wall_time now) {
  const auto& options = self->state.options;
  if (!options.gc.volume_retention)
    return;
  auto is_expired
    = [jumps = self->state.jumps,
       oldest = now - *options.gc.volume_retention](wall_time since) {
        return jumps.corrected(since) <= oldest;
      };
  purge_all_disks(self, {volume_root(options.work_dir), is_expired});
}

void spare_sandboxes_in_use(containerizer_state& state) {
  for (auto& [id, which] : state.containers)
    state.spared.insert(which.what.sandbox.filename());
}

/// A running task may have renamed its sandbox: if that is missing, everything
/// beside it stays.
void spare_renamed_sandboxes(containerizer_state& state,
                             const sandbox_inventory& inventory) {
  std::set<std::filesystem::path> missing;
  for (auto& [id, which] : state.containers)
    missing.insert(which.what.sandbox);
  for (auto& sandbox : inventory.sandboxes)
    missing.erase(sandbox.path);
  std::set<std::filesystem::path> parents;
  for (auto& sandbox : missing)
    parents.insert(sandbox.parent_path());
  for (auto& sandbox : inventory.sandboxes)
    if (parents.contains(sandbox.path.parent_path()))
      state.spared.insert(sandbox.path.filename());
}

void collect_garbage(containerizer_ptr self, sandbox_inventory inventory) {
  auto& state = self->state;
  auto now = state.options.clock();
  state.jumps.look(now, self->clock().now());
  for (auto& sandbox : inventory.sandboxes)
    sandbox.since = state.jumps.corrected(sandbox.since);
  spare_sandboxes_in_use(state);
  spare_renamed_sandboxes(state, inventory);
  auto garbage
    = sandboxes_to_remove(std::move(inventory), std::exchange(state.spared, {}),
                          state.options.gc, now);
  if (!garbage.sandboxes.empty() || !garbage.expendable.empty())
    self->send(state.keepers.janitor, std::move(garbage));
  expire_retained_volumes(self, now);
}

} // namespace

caf::typed_response_promise<caf::ok_atom>
destroy_volume(containerizer_ptr self, const volume_remove& what) {
  auto& state = self->state;
  auto answer = self->make_response_promise<caf::ok_atom>();
  // No container has a path for its id.
  const container_id remover{what.directory.string()};
  state.volumes.cancel(remover);
  state.volumes.acquire(
    remover, {{what.directory, {}, false}},
    self->clock().now() + state.options.prepare_timeout,
    [self, what, answer, remover](bool acquired) mutable {
      if (!acquired) {
        answer.deliver(fail(errc::conflict, "a task still uses it"));
        return;
      }
      const auto& options = self->state.options;
      auto removal = what;
      removal.now = options.clock();
      if (options.gc.volume_retention == std::chrono::seconds{0})
        removal.owner.clear();
      change_volume(self, removal, remove_or_retain_volume,
                    options.file_timeout,
                    [self, answer, remover](const status& err) {
                      self->state.volumes.release(remover);
                      purge_destroyed_volumes(self);
                      deliver_status(answer, err);
                    });
    });
  return answer;
}

caf::typed_response_promise<caf::ok_atom>
restore_retained_volume(containerizer_ptr self, const volume_restore& what) {
  auto answer = self->make_response_promise<caf::ok_atom>();
  change_volume(self, what, restore_volume, self->state.options.prepare_timeout,
                std::bind_front(deliver_status, answer));
  return answer;
}

void purge_destroyed_volumes(containerizer_ptr self) {
  purge_all_disks(self, {volume_root(self->state.options.work_dir)});
}

void look_for_garbage(containerizer_ptr self) {
  self->delayed_send(self, self->state.options.gc.interval,
                     caf::tick_atom::value);
  collect_garbage_now(self);
}

void collect_garbage_now(containerizer_ptr self) {
  auto& state = self->state;
  if (std::exchange(state.listing, true))
    return;
  purge_destroyed_volumes(self); // What a crash has left.
  spare_sandboxes_in_use(state);
  self
    ->request(state.keepers.janitor, state.options.file_timeout,
              sandbox_list{sandbox_root(state.options.work_dir)})
    .then(
      [self](sandbox_inventory& inventory) {
        self->state.listing = false;
        collect_garbage(self, std::move(inventory));
      },
      [self](const caf::error& reason) {
        self->state.listing = false;
        logfmt::warn("sandboxes not listed reason={}", describe(reason));
      });
}

} // namespace agora
