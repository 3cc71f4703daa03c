// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/backup_tasks.hpp"
#include "actors/agent/containerizer/closed_volumes.hpp"
#include "actors/agent/containerizer/container_files.hpp"
#include "actors/agent/containerizer/container_phases.hpp"
#include "actors/agent/containerizer/csi_volumes.hpp"
#include "actors/agent/containerizer/disk_limits.hpp"
#include "actors/agent/containerizer/exclusive_ports.hpp"
#include "actors/agent/containerizer/host_cleanup.hpp"
#include "actors/agent/containerizer/launch_progress.hpp"
#include "actors/agent/containerizer/process/process_spec.hpp"
#include "actors/agent/containerizer/process/tenant_program.hpp"
#include "actors/agent/containerizer/successor_pulls.hpp"
#include "actors/container/container_secrets.hpp"

// How a container enters the containerizer's table, and leaves it.

namespace agora {

namespace {

/// After a restart of the agent, a check may be due before its container has
/// been taken over.
void start_after_parent(containerizer_ptr self, const container_id& id,
                        int looks) {
  constexpr int looks_limit = 1000;
  auto* which = find_container(self, id);
  if (which == nullptr)
    return;
  const auto* parent = find_container(self, which->what.parent);
  if (which->what.parent.empty() || looks == looks_limit
      || (parent != nullptr
          && parent->machine.phase() >= container_phase::running))
    return advance(self, id, which->machine.start());
  self->delayed_send(self, std::chrono::milliseconds{10},
                     actor_continuation{[self, id, looks] {
                       start_after_parent(self, id, looks + 1);
                     }});
}

void guard_ports(containerizer_ptr self, const container_start& what) {
  if (self->state.options.host && what.config && what.parent.empty())
    self->state.options.host->guard_ports(what.container, *what.config);
}

} // namespace

status add_container(containerizer_ptr self, container_start what,
                     caf::actor_addr owner,
                     std::function<void(const status&)> on_launched) {
  auto& state = self->state;
  auto id = what.container;
  if (!what.config || what.config->options.image.empty())
    relocate_tenant_program(what.command,
                            state.options.fetcher.program.parent_path());
  isolate_for_closed_volumes(self, what);
  const auto* parent = find_container(self, what.parent);
  auto has_files = has_host_files(self, what);
  // A user of its own is one of its parent's image.
  auto needs_user = what.config && what.command.has_user() && parent != nullptr
                    && is_isolated(self, *parent)
                    && !parent->what.config->options.image.empty();
  container_needs needs{has_volume_work(what) || !what.volumes.empty(),
                        has_files || needs_user,
                        !what.shares_sandbox,
                        has_files,
                        !what.shares_sandbox && !what.command.files().empty(),
                        has_exclusive_ports(self, what)
                          || has_guarded_ports(self, what)};
  needs.csi_volumes
    = what.config && has_volume(what.config->options, volume_option::kind::csi);
  // An empty sandbox that no earlier phase uses is not worth a keeper's thread.
  auto defers_sandbox = needs.sandbox && state.processes->makes_sandboxes()
                        && what.command.uris().empty() && !needs.volumes
                        && !needs.provisioning && !needs.config_files
                        && !needs.free_ports;
  needs.sandbox &= !defers_sandbox;
  auto refusal = state.options.host && what.config && what.parent.empty()
                   ? state.options.host->check(*what.config)
                   : status{};
  if (!refusal)
    refusal = check_closed_volumes(self, what);
  if (!refusal)
    refusal = check_disk_room(self, what);
  if (!refusal)
    refusal = resolve_secrets(what);
  if (!refusal && has_volume_work(what))
    refusal = configure_runner(self, what);
  if (!refusal)
    refusal = admit_csi_driver(self, what);
  auto [place, is_new] = state.containers.try_emplace(
    id, held_container{{id, needs}, std::move(owner), std::move(what)});
  if (!is_new)
    return fail(errc::already_exists, "container " + id.text() + " exists");
  place->second.on_launched = std::move(on_launched);
  place->second.needs_sandbox = defers_sandbox;
  guard_ports(self, place->second.what);
  report_waits(self, place->second);
  if (refusal)
    cannot_start(self, id, refusal);
  else
    start_after_parent(self, id, 0);
  return {};
}

void reattach_container(containerizer_ptr self, container_reattach what,
                        caf::actor_addr owner) {
  auto& state = self->state;
  const auto& id = what.container;
  container_start start;
  start.container = id;
  start.sandbox = std::move(what.sandbox);
  start.volumes = std::move(what.volumes);
  start.config = std::move(what.config);
  start.parent = top_container(id) == id ? container_id{} : top_container(id);
  start.shares_sandbox = !start.parent.empty();
  isolate_for_closed_volumes(self, start);
  // The agent's settings may have changed since it was started.
  auto has_files
    = state.options.host && start.config
      && (!start.config->group.empty() || !start.config->options.image.empty()
          || has_secret_files(start.config->options) || has_volume_work(start)
          || has_external_mounts(start.config->options)
          || start.config->confinement.has_tenant());
  watch_csi_driver(self, start);
  guard_ports(self, start);
  // Not only at its end, when a full disk may refuse the note.
  if (has_files && !start.config->options.image_volumes.name().empty())
    on_host(
      self, state.quick_jobs,
      [start](container_host& host) {
        note_image_data(host, start);
        return status{};
      },
      [](const status&) {});
  state.volumes.hold(id, locks_of(self, start));
  state.containers
    .insert_or_assign(id, held_container{{id, {.host_files = has_files}},
                                         std::move(owner),
                                         std::move(start),
                                         true,
                                         what.started})
    .first->second.machine.reattach();
  if (auto err = state.processes->reattach(id.text(), state.run_directory))
    phase_failed(self, id, "cannot be taken over: " + text_of(err));
}

void kill_stray(containerizer_ptr self, const std::string& key) {
  if (!self->state.processes->signal(key, kill_mode::kill))
    self->state.strays[key] = true;
}

// NOLINTNEXTLINE(misc-no-recursion): nested containers have no list of their
// own.
void erase_container(containerizer_ptr self, const container_id& id) {
  auto& state = self->state;
  if (auto children = state.nested.extract(id))
    for (const auto& child : children.mapped())
      erase_container(self, child);
  state.processes->forget(id.text());
  if (state.options.host)
    state.options.host->unguard_ports(id);
  auto erased = state.containers.extract(id);
  state.volumes.cancel(id);
  state.volumes.release(id);
  release_csi(self, id);
  if (erased)
    cancel_pull(self, erased.mapped());
  if (erased.empty() || erased.mapped().owner)
    return;
  auto& nested = erased.mapped();
  if (auto siblings = state.nested.find(nested.what.parent);
      siblings != state.nested.end())
    std::erase(siblings->second, id);
  if (nested.on_launched)
    nested.on_launched(fail(errc::conflict, "its container has ended"));
  if (!nested.end)
    kill_stray(self, id.text());
}

} // namespace agora
