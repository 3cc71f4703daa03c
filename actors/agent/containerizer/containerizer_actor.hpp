// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/agent_options.hpp"
#include "actors/agent/containerizer/volume_locks.hpp"
#include "actors/agent/disks/disk_planner.hpp"
#include "actors/agent/sandbox/clock_jumps.hpp"
#include "actors/agent/sandbox/sandbox_files.hpp"
#include "actors/container/container_host.hpp"
#include "actors/container/container_machine.hpp"
#include "actors/interfaces.hpp"
#include "runtime/workers/job_lane.hpp"
#include "runtime/base/wall_clock.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include "actors/agent/sandbox/disk_access.hpp"
#include "actors/agent/sandbox/disk_monitor.hpp"

namespace agora {

class csi_host;
struct csi_state;
struct image_pull;
struct lending_state;
struct use_state;

struct containerizer_options {
  std::filesystem::path work_dir;
  sandbox_gc_settings gc;
  fetcher_settings fetcher;
  /// For a command's local files to be copied, and for pending ones to come.
  std::chrono::milliseconds prepare_timeout{600'000};
  /// For a look at all sandboxes, and for a part of a file.
  std::chrono::milliseconds file_timeout{60'000};
  /// The agent's own user: no switch is needed for it. Empty: unknown.
  std::string own_user;
  wall_clock clock = system_wall_clock();
  output_settings output = {};
  /// Null: containers are plain processes.
  std::shared_ptr<container_host> host = {};
  /// The numeric address at which clients reach the tasks.
  std::string ip = {};
  /// Gets the reports of unrequested disk.
  caf::actor_addr agent = {};
  /// See agent_seams.
  std::function<network_list(const std::string& task)> emulate_networks = {};
  /// Null: the keepers also work on mount and path disks, and `files` is unused.
  std::shared_ptr<const disk_monitor> disks = {};
  std::shared_ptr<sandbox_files> files = {};
  bool is_secure = false;
  /// These two are agent_seams::csi and file_threads.
  std::shared_ptr<csi_host> csi = {};
  bool has_threads = true;
  /// As in agent_options; and the memory that the agent offers, in MiB.
  bool lends = false;
  std::chrono::milliseconds lend_after{300'000};
  double mem = 0;
  /// See agent_options.
  std::chrono::milliseconds use_interval{0};
};

/// Who works on sandboxes. None waits for another; they may be one actor.
struct sandbox_keepers {
  /// Makes those that need no files.
  sandbox_keeper_actor maker;
  /// Makes those that do, and brings the files, which may take long.
  sandbox_keeper_actor fetcher;
  /// Reads and removes.
  sandbox_keeper_actor janitor;
};

struct containerizer_state {
  static inline const char* name = "containerizer";

  struct container {
    container_machine machine;
    /// Null for a nested container.
    caf::actor_addr owner;
    container_start what;
    bool reattached = false;
    /// As in container_reattach.
    bool started = false;
    /// What one phase leaves for a later one.
    provisioned_container provisioned = {};
    std::vector<fetch_step> fetch_steps = {};
    network_list networks = {};
    /// Once it runs.
    process_started process = {};
    uint64_t disk_used = 0;
    /// Of a nested container: the answer to its launch, and how it has ended.
    std::function<void(const status&)> on_launched = {};
    std::optional<container_event> end = {};
    /// It is configuring, and a file's content has not come yet.
    bool awaits_files = false;
    bool rewrites_files = false;
    /// The inodes of the servers on its exclusive ports that are its own.
    std::set<uint64_t> own_sockets = {};
    /// These are far above their size, and so mounted read-only.
    std::set<std::filesystem::path> overfull_volumes = {};
    /// It has skipped the preparation, so the launcher makes its sandbox.
    bool needs_sandbox = false;
    /// Null unless it has been asked to pull for its successor, or only pulls.
    std::shared_ptr<image_pull> pull = {};
    /// How many look-ups of its tag it has shared.
    int look_ups = 0;
  };

  /// A mount or path disk. Its chores run apart from all others, since it may hang.
  struct disk {
    bool is_purging = false;
    std::optional<volumes_purge> next_purge;
    std::shared_ptr<disk_cover> cover = std::make_shared<disk_cover>();
  };

  /// A ports_verify request.
  struct port_question {
    container_id container;
    std::chrono::steady_clock::time_point deadline;
    caf::typed_response_promise<caf::ok_atom> answer;
  };

  containerizer_options options;
  std::filesystem::path run_directory;
  std::unique_ptr<launcher> processes;
  sandbox_keepers keepers;
  std::unordered_map<container_id, container> containers;
  /// By owner. They wait only for the messages that are in the mailbox.
  std::map<caf::actor_addr, container_events> unsent_events;
  /// By their top-level container, oldest first.
  std::map<container_id, std::vector<container_id>> nested;
  /// By role and tag: the container that resolves it, and then those that wait.
  std::map<std::string, std::vector<container_id>> look_ups;
  /// Found running after a restart, and not wanted.
  std::unordered_map<std::string, bool> strays;
  /// Recovered containers that were still fetching: they have not run.
  std::set<container_id> interrupted_fetches;
  bool listing = false;
  /// Names of sandboxes that the next collection keeps besides those of
  /// `containers`: recovered ones that may not be re-attached yet, and those
  /// that were in use when the listing began, whose age it may have wrong.
  std::set<std::filesystem::path> spared;
  clock_jumps jumps;
  volume_locks volumes;
  /// Nothing until the agent has attached.
  std::optional<session::VolumeSizes> volume_sizes;
  /// Until then, the volumes of recovered containers as they were launched.
  std::map<container_id, std::vector<resource_tag>> unsized_volumes;
  disk_planner disk_policy;
  /// Null until the agent has a CSI driver or volume.
  std::shared_ptr<csi_state> csi;
  /// Null unless the agent lends, or has had a borrower.
  std::shared_ptr<lending_state> lending;
  /// Null unless use is measured.
  std::shared_ptr<use_state> use;
  bool is_shutting_down = false;
  /// By disk_link.
  std::map<std::filesystem::path, disk> disks;
  /// The containers of the last agent process have had time to be taken over.
  bool is_recovered = false;
  /// containers_known has come, with which the agent's recovery begins.
  bool has_swept = false;
  bool watches_ports = false;
  /// The first one is in progress.
  std::deque<port_question> port_questions;
  /// The last scan of the ports has failed, and that was logged.
  bool port_scan_fails = false;

  /// For the host's blocking work. A container has one job at a time, so the
  /// agent's limit of tasks bounds each queue.
  static constexpr size_t jobs_limit = 1'000'000;
  job_lane quick_jobs{"containers", {.waiting = jobs_limit, .grace = {}}};
  /// For all work that depends on a CNI plugin, or on a mount or path disk.
  job_lane lanes{"disks and plugins", {.threads = 16, .waiting = 100'000}};
  job_lane slow_jobs{"scans", {.threads = 2, .waiting = jobs_limit, .niceness = 10, .grace = {}}};
  job_lane port_jobs{"ports", {.waiting = jobs_limit, .grace = {}}};
};

using containerizer_ptr
  = containerizer_actor::stateful_pointer<containerizer_state>;

/// Sends a request whose answer is ok_atom, and calls `then(its status)`.
template <class Self, class Handle, class Request>
void request_status(Self* self, const Handle& to,
                    std::chrono::milliseconds timeout, Request what,
                    const std::function<void(const status&)>& then) {
  // NOLINTBEGIN(*.NewDeleteLeaks): it misreads a captured std::function.
  self->request(to, timeout, std::move(what))
    .then(
      [then](caf::ok_atom) {
        then({});
      },
      [then](const caf::error& reason) {
        then(reason);
      });
  // NOLINTEND(*.NewDeleteLeaks)
}

/// Makes the launcher that tells `listener`.
using launcher_factory
  = std::function<result<std::unique_ptr<launcher>>(launcher::listener)>;

/// CONTAINERIZER: processes and their sandboxes. Ends with the error if the
/// launcher cannot be made.
containerizer_actor::behavior_type
containerizer(containerizer_actor::stateful_pointer<containerizer_state> self,
              containerizer_options options,
              const launcher_factory& make_launcher, sandbox_keepers keepers);

} // namespace agora
