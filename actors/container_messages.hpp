// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/ids.hpp"
#include "runtime/base/result.hpp"
#include "runtime/process/fetch_protocol.hpp"
#include "runtime/process/launcher.hpp"
#include "runtime/resources/resource_tag.hpp"

#include "agora/session/agent.pb.h"
#include "agora/session/containers.pb.h"
#include "agora/v1/agents.pb.h"
#include "agora/v1/commands.pb.h"
#include "agora/v1/tasks.pb.h"

#include <caf/allowed_unsafe_message_type.hpp>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

// Messages to and from the containerizer and the sandbox keeper of one agent:
// plain values that never leave the process.

namespace agora {

/// Names one attempt to run a process, among all that ever ran on this
/// machine. It is the launcher's key.
using container_id = strong_id<struct container_id_tag>;

/// The CDI names of GPUs, by their device files. The files identify a GPU,
/// since a regenerated CDI file may give it another name.
using gpu_set = std::map<std::string, std::string>;

struct container_config;
using container_config_ptr = std::shared_ptr<const container_config>;

// -- containers: to the containerizer -----------------------------------------

/// Null if a launch has none, and after a restart of the agent.
using secrets_ptr = std::shared_ptr<const session::LaunchSecrets>;

/// Makes the sandbox, fills it with the command's files, starts the command.
/// Answered by container_started or container_failed, then container_exited.
struct container_start {
  container_id container;
  std::filesystem::path sandbox;
  v1::CommandInfo command;
  /// Who runs it; empty: the agent's own user.
  std::string user;
  /// What the command finds besides its own variables, which win.
  std::vector<std::pair<std::string, std::string>> environment;
  /// The kernel's limits on it.
  v1::RLimitInfo limits;
  /// It runs in the sandbox of another container, as a check does.
  bool shares_sandbox = false;
  /// Persistent volumes, each linked at its container path.
  std::vector<resource_tag> volumes = {};
  /// Null for a check.
  container_config_ptr config = {};
  /// The running container whose namespaces, cgroups and variables it gets.
  container_id parent = {};
  /// If set, all output replaces this file of the sandbox.
  std::string log_file = {};
  secrets_ptr secrets = {};
};

/// Takes a container of an earlier agent process over: the same answers as
/// for a start, but container_failed says that it had not started.
struct container_reattach {
  container_id container;
  std::filesystem::path sandbox;
  /// The agent knows that it was started, whatever the launcher finds.
  bool started = false;
  std::vector<resource_tag> volumes = {};
  container_config_ptr config = {};
};

/// A custom executor's tasks have changed, and with them its limits.
struct container_resize {
  container_id container;
  container_config_ptr config;
};

/// Asks whether a running container's exclusive ports are still its own.
struct ports_verify {
  container_id container;
};

/// A serialized agora.volume.ExternalOrders for the containerizer, or an
/// ExternalReport from it.
struct csi_message {
  std::string bytes;
};

/// A serialized history::UseReport, which may be empty.
struct use_report {
  std::string bytes;
};

/// The machine is shutting down, so CSI drivers must outlast their volumes.
struct csi_shutdown {};

/// From a worker thread: what its actor is to do next.
struct actor_continuation {
  std::function<void()> run;
};

/// Asks a container to end, or ends it. Ignored if it has ended. One that is
/// not started yet never will be: container_failed says so.
struct container_signal {
  container_id container;
  kill_mode mode = kill_mode::terminate;
};

/// The end of these is recorded elsewhere: their records may go, and their
/// sandboxes are garbage when old enough.
struct containers_forget {
  std::vector<container_id> containers;
  /// Of those among them that may have ended while no agent looked, so that
  /// the containerizer never heard of them: they are idle from now on.
  std::vector<std::filesystem::path> sandboxes;
  /// If set, those sandboxes count against this role's disk quota.
  std::string disk_role = {};
};

/// After a start of the agent, once: only these are wanted. What else an
/// earlier agent process left running is killed.
struct containers_known {
  std::vector<container_id> containers;
};

/// Reads a part of a file in a sandbox.
struct sandbox_read {
  std::filesystem::path sandbox;
  /// Relative to the sandbox.
  std::string path;
  /// A negative one counts from the file's end.
  int64_t offset = 0;
  size_t length = 0;
  /// Offsets count from the first byte ever written, across rotations.
  bool spans_rotations = false;
  /// If not 0, rotated files before `offset` are removed until fewer are left.
  size_t consume_below = 0;
};

/// Replaces files in a sandbox. A container that has not started yet keeps them
/// for its start.
struct sandbox_write {
  container_id container;
  std::filesystem::path sandbox;
  google::protobuf::RepeatedPtrField<v1::SandboxFile> files;
};

/// Pulls the image of the task that will replace that of a running container.
struct successor_pull {
  container_id container;
  session::PullTaskImage order;
};

struct volume_link {
  std::filesystem::path directory;
  /// Relative to the sandbox.
  std::string container_path;
  bool shared = false;
  /// Set if it has had data; empty if the log lacks that data's identity.
  std::optional<std::string> data_id = {};
};

/// Makes a sandbox and brings the command's files into it.
struct sandbox_prepare {
  container_id container;
  std::filesystem::path sandbox;
  std::string user;
  v1::CommandInfo command;
  std::vector<volume_link> volumes = {};
  /// Leaves local files to the fetcher too.
  bool fetcher_copies = false;
};

/// Takes a destroyed volume out of its place, durably. Its data goes later.
struct volume_remove {
  std::filesystem::path directory;
  /// If set, the data is retained for this framework, from `now` on.
  std::string owner = {};
  std::chrono::system_clock::time_point now = {};
  /// Of the volume. Its directory has them only in a shortened form.
  std::string role = {};
  std::string id = {};
};

/// Puts the data that the framework `owner` has retained back in its place.
struct volume_restore {
  std::filesystem::path directory;
  std::string owner;
  /// The volume's id when it was retained, if that was another.
  std::string former_id = {};
};

/// Deletes the data of the volumes that were removed.
struct volumes_purge {
  std::filesystem::path root;
  /// Whether a volume that was retained at that time goes too. If null, all
  /// retained volumes stay.
  std::function<bool(std::chrono::system_clock::time_point)> is_expired = {};
};

/// What is left for the fetcher once local files are copied: downloads and
/// archives. Empty for most tasks.
struct sandbox_prepared {
  std::vector<fetch_step> steps;
};

/// A sandbox in which nothing runs any more.
struct idle_sandbox {
  std::filesystem::path path;
  std::chrono::system_clock::time_point since;
};

/// Every sandbox below a directory, and how full its file system is.
struct sandbox_inventory {
  std::vector<idle_sandbox> sandboxes;
  /// From 0 to 1.
  double disk_used = 0;
};

struct sandbox_list {
  std::filesystem::path root;
};

struct sandbox_remove {
  std::vector<std::filesystem::path> sandboxes;
  /// Removed next, in this order, while the disk is at least `disk_limit` full.
  std::vector<std::filesystem::path> expendable = {};
  double disk_limit = 1;
};

/// Nothing runs in these any more: their age counts from `since` on.
struct sandboxes_idle {
  std::vector<std::filesystem::path> sandboxes;
  std::chrono::system_clock::time_point since;
};

// -- containers: from the containerizer ---------------------------------------

/// A container's own networks, each with at least one address. The bridge has
/// no name.
using network_list = std::vector<v1::NetworkInfo>;

/// The command was executed.
struct container_started {
  container_id container;
  bool reattached = false;
  network_list networks = {};
  /// Set if the container was to resolve its image's tag.
  std::string image_digest = {};
};

/// The command was not executed, and never will be.
struct container_failed {
  container_id container;
  /// The whole story for people: "cannot start: user 'bob' is unknown ...".
  std::string text;
  /// It was asked to end before it had started.
  bool cancelled = false;
  /// Re-attached, and never started by the earlier agent process.
  bool never_started = false;
  v1::TaskCause cause = {};
};

/// The command, and all that it had started, is over.
struct container_exited {
  container_id container;
  exit_status status;
  /// Set if it was killed for exceeding a limit.
  std::optional<v1::TaskStatus::Reason> limit = {};
  /// "it exceeded its memory limit of 64 MiB".
  std::string limit_text = {};
  /// Why volume work has failed.
  std::string failure_text = {};
  /// Which limit, where `limit` does not tell.
  v1::TaskCause::Kind limit_kind = v1::TaskCause::OTHER;
};

using container_event
  = std::variant<container_started, container_failed, container_exited>;

/// A container is slow to start.
struct container_wait {
  container_id container;
  /// "pulling image nginx:1.27".
  std::string text;
};

/// What has become of one or more containers, in order.
struct container_events {
  std::vector<container_event> events;
  std::vector<container_wait> waits = {};
};

} // namespace agora

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::container_start)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::container_reattach)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::container_signal)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::container_resize)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::ports_verify)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::csi_message)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::use_report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::csi_shutdown)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::actor_continuation)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::containers_forget)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::containers_known)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::sandbox_read)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::sandbox_write)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::successor_pull)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::sandbox_prepare)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::sandbox_prepared)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::sandbox_inventory)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::sandbox_list)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::sandbox_remove)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::sandboxes_idle)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::volume_remove)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::volume_restore)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::volumes_purge)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::process_event)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::container_events)
