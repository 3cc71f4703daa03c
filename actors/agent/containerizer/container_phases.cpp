// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/container_phases.hpp"

#include "actors/agent/containerizer/backup_tasks.hpp"
#include "actors/agent/containerizer/closed_volumes.hpp"
#include "actors/agent/containerizer/container_files.hpp"
#include "actors/agent/containerizer/csi_volumes.hpp"
#include "actors/agent/containerizer/disk_limits.hpp"
#include "actors/agent/containerizer/exclusive_ports.hpp"
#include "actors/agent/containerizer/helper_isolation.hpp"
#include "actors/agent/containerizer/hidden_disks.hpp"
#include "actors/agent/containerizer/host_cleanup.hpp"
#include "actors/agent/containerizer/launch_progress.hpp"
#include "actors/agent/containerizer/process/process_spec.hpp"
#include "actors/agent/containerizer/sandbox_preparation.hpp"
#include "actors/agent/containerizer/shared_look_ups.hpp"
#include "actors/agent/containerizer/successor_pulls.hpp"
#include "actors/agent/containerizer/usage/lending.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "actors/container/container_secrets.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/contract/codes.hpp"

#include <algorithm>

namespace agora {

namespace {

void refuse_unkept(containerizer_ptr self, const container_id& id,
                   const std::vector<std::string>& paths) {
  auto cause = make_cause(v1::TaskCause::UNKEPT_VOLUME);
  cause.mutable_unkept_paths()->Assign(paths.begin(), paths.end());
  phase_failed(
    self, id,
    "cannot start: a release would lose the data in its image's "
    "VOLUME "
      + paths.front()
      + "; mount a volume there, as `agora app restart` or `agora up "
        "--pull` does, or set discardVolumes",
    false, cause);
}

void send_container_events(containerizer_ptr self) {
  for (auto& [address, events] : std::exchange(self->state.unsent_events, {}))
    if (auto owner = caf::actor_cast<container_owner_actor>(address))
      self->send(owner, std::move(events));
}

/// The events of one turn share a message, and so do the statuses that an
/// executor makes of them.
void tell_container_owner(containerizer_ptr self, const caf::actor_addr& owner,
                          const container_event& event) {
  auto& unsent = self->state.unsent_events;
  if (unsent.empty())
    self->send(self, actor_continuation{[self] {
                 send_container_events(self);
               }});
  unsent[owner].events.push_back(event);
  // A custom executor's first update must not overtake its container's address.
  if (owner == self->state.options.agent)
    send_container_events(self);
}

/// Carries out one output of one container's machine.
struct phase_performer {
  containerizer_ptr self;
  held_container& which;
  container_id id;
  containerizer_state& state = self->state;

  void operator()(container_phase phase) {
    switch (phase) {
      case container_phase::locking:
        return lock_volumes();
      case container_phase::provisioning:
        return provision();
      case container_phase::pulling:
        return run_helper(state.options.host->puller(which.what));
      case container_phase::mounting:
        return mount_csi_volumes(self, which.what);
      case container_phase::preparing:
        return prepare_sandbox(self, which.what);
      case container_phase::fetching:
        return run_helper(
          fetcher_spec(which.what, std::exchange(which.fetch_steps, {}),
                       state.options.fetcher, state.options.work_dir,
                       state.options.own_user));
      case container_phase::configuring:
        return configure_container(self, which);
      case container_phase::probing:
        return probe_ports(self, which);
      case container_phase::isolating:
        return isolate();
      case container_phase::launching:
        return launch();
      default:
        return clean_up();
    }
  }

  void operator()(abort_phase) {
    auto phase = which.machine.phase();
    if (phase == container_phase::locking)
      state.volumes.cancel(id);
    else if (phase == container_phase::mounting)
      phase_failed(self, id, {});
    else if (phase == container_phase::configuring)
      stop_awaiting_files(self, id);
    else if (phase == container_phase::pulling
             || phase == container_phase::fetching)
      static_cast<void>(state.processes->signal(helper_key(), kill_mode::kill));
  }

  void operator()(kill_mode mode) {
    // Beside busy owners, an idle process would take long to free its memory.
    if (mode == kill_mode::kill && state.options.host && is_borrower(which))
      state.options.host->end_idling(id);
    if (auto err = state.processes->signal(id.text(), mode))
      logfmt::debug("signal not sent container={} reason={}", id.text(),
                    describe(err));
  }

  void operator()(container_event& event) {
    const auto* failed = std::get_if<container_failed>(&event);
    if (!std::holds_alternative<container_started>(event)) {
      state.volumes.release(id);
      signal_nested();
      which.end = event;
      release_csi(self, id);
    } else {
      watch_csi_driver(self, which.what);
    }
    if (auto answer = std::exchange(which.on_launched, {}))
      answer(failed != nullptr ? fail(errc::launch_failed, failed->text)
                               : status{});
    if (which.owner)
      tell_container_owner(self, which.owner, event);
    if (failed == nullptr)
      return;
    if (!which.what.shares_sandbox)
      self->send(state.keepers.janitor,
                 sandboxes_idle{{which.what.sandbox}, state.options.clock()});
    // One that could not be taken over may still run.
    if (!which.reattached)
      count_sandbox(self, which.what);
    erase_container(self, id);
  }

  /// Without cgroups, nothing else would end them.
  void signal_nested() {
    if (auto found = state.nested.find(id); found != state.nested.end())
      for (const auto& child : found->second)
        static_cast<void>(
          state.processes->signal(child.text(), kill_mode::kill));
  }

  std::string helper_key() const {
    return which.machine.phase() == container_phase::pulling ? pull_key(id)
                                                             : unpack_key(id);
  }

  /// The key orders the set-up of a group before its removal.
  lane_slot lane_for_files(const std::vector<resource_tag>& volumes) const {
    const auto& config = *which.what.config;
    auto lane = job_for_volumes(self, links_of(self, volumes)).lane(self);
    lane.key = config.group.empty() ? id.text() : config.group;
    if (config.options.network == network_mode::bridge)
      lane.name += " bridge";
    for (const auto& network : config.options.networks)
      lane.name += " " + network.name();
    if (has_volume(config.options, volume_option::kind::csi))
      lane.name += " csi";
    // A snapshot waits for its disk.
    if (config.volume_work)
      lane.name += " backups";
    return lane;
  }

  void lock_volumes() {
    state.volumes.acquire(
      id, locks_of(self, which.what),
      self->clock().now() + state.options.prepare_timeout,
      [actor = self, key = id](bool acquired) {
        if (acquired)
          return find_overfull_volumes(actor, key);
        phase_failed(actor, key,
                     "cannot start: another task still uses its volume");
      });
  }

  void provision() {
    on_host(
      self, state.quick_jobs,
      [what = which.what](container_host& host) {
        return host.provision(what);
      },
      [actor = self, key = id](result<provisioned_container> found) {
        auto* held = find_container(actor, key);
        if (!found || held == nullptr)
          return cannot_start(actor, key, found ? status{} : found.error());
        if (found->needs_pull && await_look_up(actor, *held))
          return;
        if (only_pulls(*held) && !found->needs_pull)
          return finish_pull(actor, *held);
        if (!found->unkept_paths.empty())
          return refuse_unkept(actor, key, found->unkept_paths);
        held->provisioned = std::move(*found);
        if (!held->provisioned.user.empty())
          held->what.user = held->provisioned.user;
        phase_done(actor, key, held->provisioned.needs_pull);
      });
  }

  void run_helper(launch_spec spec) {
    spec.task_key = helper_key();
    spec.run_directory = state.run_directory;
    if (state.options.host && which.what.config
        && which.what.config->confinement.caps_memory())
      spec.isolation = std::make_shared<isolation_spec>(
        helper_isolation(*state.options.host, which, spec.task_key));
    if (auto err = state.processes->launch(std::move(spec)))
      phase_failed(self, id, helper_failure(which) + text_of(err));
  }

  void isolate() {
    on_host(
      self, lane_for_files(which.what.volumes),
      [what = which.what](container_host& host) {
        return host.isolate(what);
      },
      [actor = self, key = id](result<network_list> joined) {
        auto* held = find_container(actor, key);
        if (!joined || held == nullptr)
          return cannot_start(actor, key, joined ? status{} : joined.error());
        held->networks = std::move(*joined);
        if (!held->networks.empty() && held->networks[0].has_name())
          held->what.environment.emplace_back(
            "MESOS_CONTAINER_IP",
            held->networks[0].ip_addresses(0).ip_address());
        phase_done(actor, key);
      });
  }

  void launch() {
    launch_context context{state.run_directory, state.options.own_user,
                           state.options.output,
                           std::exchange(which.provisioned, {})};
    const auto& host = state.options.host;
    const auto* parent = find_container(self, which.what.parent);
    if (!which.what.parent.empty()
        && (parent == nullptr
            || parent->machine.phase() != container_phase::running))
      return phase_failed(self, id, "cannot start: its container does not run");
    auto has_image = parent != nullptr && parent->what.config
                     && !parent->what.config->options.image.empty();
    // The check of a plain process is a plain process. That of an image never
    // is, whatever --isolation says by now: its root would be the host's.
    // Nor is it on an agent with GPUs, where it would have them all.
    if (host && parent != nullptr && parent->process.can_be_joined
        && (which.what.config || has_image || is_isolated(self, *parent)
            || !host->device_variables({}).empty())) {
      context.parent_shim = parent->process.shim.pid;
      context.parent_has_image = has_image;
    }
    if (host)
      context.isolation = which.what.config && parent == nullptr
                            ? host->plan(which.what, context.provisioned)
                            : isolation_spec{};
    if (host && which.what.config && parent == nullptr)
      std::ranges::copy(host->device_variables(*which.what.config),
                        std::back_inserter(which.what.environment));
    if (context.isolation) {
      avoid_busy_disks(self, *context.isolation);
      for (auto& mount : context.isolation->mounts)
        mount.read_only |= which.overfull_volumes.contains(mount.base);
    }
    auto spec = process_spec(which.what, std::move(context));
    if (spec)
      spec->needs_sandbox = which.needs_sandbox;
    if (auto err
        = spec ? state.processes->launch(std::move(*spec)) : spec.error())
      cannot_start(self, id, err);
  }

  void clean_up() {
    release_csi(self, id);
    clean_up_ended(self, which, lane_for_files({}));
  }
};

} // namespace

void phase_done(containerizer_ptr self, const container_id& id,
                bool needs_helper) {
  if (auto* which = find_container(self, id))
    advance(self, id, which->machine.phase_done(needs_helper));
}

void phase_failed(containerizer_ptr self, const container_id& id,
                  const std::string& text, bool never_started,
                  const v1::TaskCause& cause) {
  if (auto* which = find_container(self, id))
    advance(self, id, which->machine.phase_failed(text, never_started, cause));
}

void cannot_start(containerizer_ptr self, const container_id& id,
                  const status& why) {
  phase_failed(self, id, "cannot start: " + text_of(why), false,
               make_cause(codes::of(why) == codes::data_lost
                            ? v1::TaskCause::DATA_LOST
                            : v1::TaskCause::OTHER));
}

void deliver_status(caf::typed_response_promise<caf::ok_atom> answer,
                    const status& err) {
  if (err)
    answer.deliver(err);
  else
    answer.deliver(caf::ok_atom::value);
}

void kill_over_limit(containerizer_ptr self, const container_id& id,
                     v1::TaskStatus::Reason reason, std::string text) {
  if (auto* which = find_container(self, id))
    advance(self, id, which->machine.limit_exceeded(reason, std::move(text)));
}

bool has_host_files(containerizer_ptr self, const container_start& what) {
  const auto& host = self->state.options.host;
  return host && what.config && what.parent.empty()
         && host->has_files(*what.config);
}

std::string helper_failure(const held_container& which) {
  return which.machine.phase() == container_phase::pulling
           ? "cannot pull " + pulled_name(which.what) + ": "
           : "cannot fetch its files: ";
}

held_container* find_container(containerizer_ptr self, const container_id& id) {
  auto found = self->state.containers.find(id);
  return found == self->state.containers.end() ? nullptr : &found->second;
}

bool runs_init(const held_container& which) {
  return which.what.config && which.what.config->has_init
         && which.machine.phase() == container_phase::launching;
}

bool is_isolated(containerizer_ptr self, const held_container& which) {
  const auto& host = self->state.options.host;
  return host && which.what.config && which.what.parent.empty()
         && (which.process.can_be_joined || runs_init(which))
         && host->isolates(*which.what.config);
}

std::vector<volume_link> links_of(containerizer_ptr self,
                                  const std::vector<resource_tag>& volumes) {
  std::vector<volume_link> links;
  links.reserve(volumes.size());
  for (const auto& tag : volumes)
    links.push_back({volume_directory(self->state.options.work_dir, tag),
                     tag.volume()->container_path, tag.is_shared()});
  return links;
}

void advance(containerizer_ptr self, const container_id& id,
             container_machine::outputs outputs) {
  for (auto& output : outputs)
    if (auto* which = find_container(self, id))
      std::visit(phase_performer{self, *which, id}, output);
}

} // namespace agora
