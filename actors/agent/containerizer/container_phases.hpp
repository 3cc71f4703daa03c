// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/containerizer_actor.hpp"

#include <caf/send.hpp>

#include <utility>

namespace agora {

using held_container = containerizer_state::container;

// Carries out what the containers' machines decide.

/// @returns errc::already_exists.
status add_container(containerizer_ptr self, container_start what,
                     caf::actor_addr owner,
                     std::function<void(const status&)> on_launched = {});

/// Takes over a container of an earlier agent process.
void reattach_container(containerizer_ptr self, container_reattach what,
                        caf::actor_addr owner);

void advance(containerizer_ptr self, const container_id& id,
             container_machine::outputs outputs);

/// The result of its current phase. Ignored if the container is forgotten.
void phase_done(containerizer_ptr self, const container_id& id,
                bool needs_helper = false);
void phase_failed(containerizer_ptr self, const container_id& id,
                  const std::string& text, bool never_started = false,
                  const v1::TaskCause& cause = {});

/// Fails the current phase with "cannot start: " and the reason.
void cannot_start(containerizer_ptr self, const container_id& id,
                  const status& why);

void deliver_status(caf::typed_response_promise<caf::ok_atom> answer,
                    const status& err);

/// Kills a container that runs or fetches, and reports this as the cause.
void kill_over_limit(containerizer_ptr self, const container_id& id,
                     v1::TaskStatus::Reason reason, std::string text);

/// How the message begins when its puller or fetcher has failed.
std::string helper_failure(const held_container& which);

bool has_host_files(containerizer_ptr self, const container_start& what);

/// Forgets a container, with those nested in it.
void erase_container(containerizer_ptr self, const container_id& id);

/// Kills the process with this key, and then forgets it.
void kill_stray(containerizer_ptr self, const std::string& key);

/// Null if there is none.
held_container* find_container(containerizer_ptr self, const container_id& id);

/// Whether it was started with limits and namespaces.
bool is_isolated(containerizer_ptr self, const held_container& which);

std::vector<volume_link> links_of(containerizer_ptr self,
                                  const std::vector<resource_tag>& volumes);

/// A lane with the tags of a job, for on_thread().
struct lane_slot {
  job_lane& lanes;
  /// Of the disks or the plugin that the job may hang on.
  std::string name;
  std::string key;

  bool post(std::function<void()> job) const {
    return lanes.post(std::move(job), {.resource = "on " + name, .key = key});
  }
};

/// Runs `work()` on a thread of `pool`, and then `then(its result)` in the
/// actor. The result must be constructible from an error. Unlike
/// run_job(), it suits thousands of open jobs: CAF searches its list of open
/// requests for each response.
template <class Pool, class Work, class Then>
// NOLINTNEXTLINE(performance-unnecessary-value-param): `then` may be mutable.
void on_thread(containerizer_ptr self, Pool&& pool, Work work, Then then) {
  // NOLINTNEXTLINE(*.NewDeleteLeaks): it misreads a captured std::function.
  auto job = [weak = self->address(), work, then] {
    actor_continuation next{[then, outcome = work()]() mutable {
      then(std::move(outcome));
    }};
    if (auto actor = caf::actor_cast<containerizer_actor>(weak))
      caf::anon_send(actor, std::move(next));
  };
  if (!pool.post(std::move(job)))
    then(fail(errc::limit_reached, "the agent has too much to do"));
}

/// The same for `work(host)`.
template <class Pool, class Work, class Then>
void on_host(containerizer_ptr self, Pool&& pool, Work work, Then then) {
  on_thread(
    self, pool,
    [host = self->state.options.host, work = std::move(work)] {
      return work(*host);
    },
    std::move(then));
}

/// Whether its init steps may be running. Limits apply to them as to a command.
bool runs_init(const held_container& which);

} // namespace agora
