// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/containerizer_actor.hpp"

#include "actors/agent/containerizer/closed_volumes.hpp"
#include "actors/agent/containerizer/container_files.hpp"
#include "actors/agent/containerizer/container_phases.hpp"
#include "actors/agent/containerizer/container_requests.hpp"
#include "actors/agent/containerizer/csi_volumes.hpp"
#include "actors/agent/containerizer/descriptor_limits.hpp"
#include "actors/agent/containerizer/disk_cleanup.hpp"
#include "actors/agent/containerizer/disk_limits.hpp"
#include "actors/agent/containerizer/exclusive_ports.hpp"
#include "actors/agent/containerizer/host_cleanup.hpp"
#include "actors/agent/containerizer/usage/lending.hpp"
#include "actors/agent/containerizer/process_changes.hpp"
#include "actors/agent/containerizer/process/process_spec.hpp"
#include "actors/agent/containerizer/successor_pulls.hpp"
#include "actors/agent/containerizer/usage/use_reports.hpp"
#include "actors/agent/containerizer/volume_sizes.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/process/shim/shim_protocol.hpp"

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include <set>
#include <utility>
#include "actors/agent/containerizer/hidden_disks.hpp"

namespace agora {

namespace {

using self_ptr = containerizer_ptr;

void forget(self_ptr self, containers_forget& what) {
  auto& state = self->state;
  sandboxes_idle idle{{}, state.options.clock()};
  for (auto& id : what.containers) {
    auto which = find_container(self, id);
    if (which != nullptr && what.sandboxes.empty()
        && !which->what.shares_sandbox)
      idle.sandboxes.push_back(which->what.sandbox);
    if (which != nullptr)
      count_sandbox(self, which->what);
    erase_container(self, id);
  }
  for (auto& sandbox : what.sandboxes) {
    count_sandbox(self, sandbox, what.disk_role);
    idle.sandboxes.push_back(std::move(sandbox));
  }
  if (!idle.sandboxes.empty())
    self->send(state.keepers.janitor, std::move(idle));
}

void resize(self_ptr self, const container_resize& what) {
  auto which = find_container(self, what.container);
  if (which == nullptr || !which->what.config)
    return;
  which->what.config = what.config;
  isolate_for_closed_volumes(self, which->what);
  if (is_isolated(self, *which))
    self->state.options.host->resize(what.container, *which->what.config);
}

/// An earlier agent process left records of containers that nobody knows:
/// crashed between a start and its checkpoint, or before the record of an
/// ended one was removed. Those nested in known ones are taken over.
void sweep(self_ptr self, const containers_known& wanted) {
  auto& state = self->state;
  const std::set<container_id> known{wanted.containers.begin(),
                                     wanted.containers.end()};
  state.has_swept = true;
  recover_csi_volumes(self, known);
  for (auto& id : known)
    state.spared.insert(path_element(id.text()));
  const auto& directory = state.run_directory;
  std::error_code ignored;
  for (auto& entry : std::filesystem::directory_iterator{directory, ignored}) {
    auto& file = entry.path();
    const container_id id{file.stem().string()};
    if (file.extension() == shim::session_suffix)
      std::filesystem::remove(file, ignored);
    if (file.extension() != ".state" || known.contains(id)
        || state.containers.contains(id))
      continue;
    if (known.contains(top_container(id))) {
      state.nested[top_container(id)].push_back(id);
      reattach_container(self, {id, {}, true}, {});
    } else if (auto err = state.processes->reattach(id.text(), directory)) {
      logfmt::warn("stray container not reached container={} reason={}",
                   id.text(), describe(err));
    } else {
      logfmt::warn("stray container killed container={}", id.text());
      if (auto helped = helped_container(id.text()); known.contains(helped))
        state.interrupted_fetches.insert(std::move(helped));
      kill_stray(self, id.text());
    }
  }
  if (state.options.host)
    for (auto& id : state.options.host->list())
      if (!known.contains(id))
        clean_up_stray(self, id);
}

} // namespace

containerizer_actor::behavior_type
containerizer(self_ptr self, containerizer_options options,
              const launcher_factory& make_launcher, sandbox_keepers keepers) {
  auto& state = self->state;
  state.options = std::move(options);
  state.run_directory = run_directory(state.options.work_dir);
  state.keepers = std::move(keepers);
  state.disk_policy = disk_planner{state.options.work_dir};
  // By address: the launcher must not keep the actor alive that owns it.
  auto weak = caf::actor_cast<caf::actor_addr>(self);
  auto made = make_launcher([weak](process_event event) {
    if (auto to = caf::actor_cast<containerizer_actor>(weak))
      caf::anon_send(to, std::move(event));
  });
  if (!made) {
    self->quit(std::move(made.error()));
    return containerizer_actor::behavior_type::make_empty_behavior();
  }
  state.processes = std::move(*made);
  self->delayed_send(self, state.options.gc.interval, caf::tick_atom::value);
if (state.options.disks)
for (const auto& link : state.options.disks->links())
state.disks.try_emplace(link);
keep_disks_hidden(self);
  watch_use(self);
  watch_disks(self);
  watch_descriptors(self);
  if (state.options.lends)
    watch_lent_room(self);
  return {
    [self](container_start& what, const container_owner_actor& owner) {
      use_present_sizes(self, what.volumes);
      if (auto err = add_container(self, std::move(what), owner.address()))
        logfmt::error("container started twice reason={}", describe(err));
    },
    [self](container_reattach& what, const container_owner_actor& owner) {
      await_volume_sizes(self, what);
      reattach_container(self, std::move(what), owner.address());
    },
    [self](const container_signal& what) {
      if (postpone_driver_stop(self, what.container))
        return;
      if (auto which = find_container(self, what.container))
        advance(self, what.container, which->machine.signal(what.mode));
    },
    [self](containers_forget& what) {
      forget(self, what);
    },
    [self](const containers_known& what) {
      sweep(self, what);
    },
    [self](const container_resize& what) {
      resize(self, what);
    },
    [self](const csi_message& orders) {
      take_csi_orders(self, orders.bytes);
    },
    [self](csi_shutdown) {
      self->state.is_shutting_down = true;
    },
    [self](successor_pull& what) {
      pull_for_successor(self, std::move(what));
    },
    [self](const session::UnrequestedDisk& what) {
      reclaim_disk(self, what);
    },
    [self](session::VolumeSizes& sizes) {
      take_volume_sizes(self, std::move(sizes));
    },
    [self](const session::ContainerRequest& request) {
      return answer_container_request(self, request);
    },
    [self](const ports_verify& what) {
      return verify_ports(self, what.container);
    },
    [](const actor_continuation& next) {
      next.run();
    },
    [self](sandbox_read& what) {
      return self->delegate(self->state.keepers.janitor, std::move(what));
    },
    [self](sandbox_write& what) {
      return update_container_files(self, std::move(what));
    },
    [self](const volume_remove& what) {
      return destroy_volume(self, what);
    },
    [self](const volume_restore& what) {
return restore_retained_volume(self, what);
    },
    [self](const process_event& event) {
      process_changed(self, event);
    },
    [self](caf::tick_atom) {
      self->state.volumes.expire(self->clock().now());
self->state.is_recovered = true;
      look_for_garbage(self);
      expire_kept_files(self);
    },
  };
}

} // namespace agora
