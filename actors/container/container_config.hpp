// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent_messages.hpp"
#include "runtime/process/host_sockets.hpp"
#include "runtime/resources/ranges.hpp"
#include "runtime/validation/container_options.hpp"

#include "agora/v1/frameworks.pb.h"
#include "agora/v1/tasks.pb.h"

namespace agora {

/// What a container requests, and may use at most. A limit of 0 is none.
struct container_resources {
  double cpus = 0;
  double cpus_limit = 0;
  uint64_t memory = 0;
  uint64_t memory_limit = 0;
  /// Without its persistent volumes.
  uint64_t disk = 0;
};

/// What a container is to be, apart from its command. It follows from what the
/// agent has checkpointed, so a restarted agent gets the same.
struct container_config {
  std::string framework;
  /// The role that access to it goes by.
  std::string scope;
  /// The role of a task's resources, if they name one.
  std::string role;
  /// One of these two is set, unless it is nested.
  std::string task;
  std::string executor;
  std::string user;
  /// Empty if the master has set none.
  v1::Confinement confinement;
  container_options options;
  container_resources resources;
  /// The host ports among the resources of its executor and its tasks.
  ranges ports;
  /// Those of them that no user has named; see assigned_ports_label.
  std::set<uint32_t> assigned_ports;
  v1::TaskStreams streams;
  /// It gets limits and namespaces, as far as the agent has them.
  bool wants_isolation = false;
  /// It cannot run without.
  bool needs_namespaces = false;
  /// Set for the tasks of one default executor, which share their network, IPC
  /// and some volumes; and for any container with a network of its own.
  std::string group;
  bool in_task_group = false;
  /// The IPC namespace of that group is the host's.
  bool group_has_host_ipc = false;
  /// Of a nested container: its files, in its parent's sandbox. Empty for a
  /// session.
  std::string nested_directory;
  /// Host ports that no process outside of it and its group may hold.
  std::set<transport_port> exclusive_ports;
  /// Its owner is told what a slow start waits for.
  bool reports_waits = false;
  gpu_set gpus;
  /// Later tasks may bring it any other GPU, so it needs the files of all.
  bool takes_gpus = false;
  /// Its init steps run while it is being launched.
  bool has_init = false;
  /// As in v1::ContainerInfo; set only with an image.
  bool docker_defaults = false;
  /// Set if Agora's runner takes the place of the command. A nested container
  /// has it if it runs the work's command, and then also its FIFOs' directory.
  std::shared_ptr<const v1::VolumeWork> volume_work;
  std::string fifo_directory;
  /// For VERIFY: the app's container on the scratch volumes.
  std::shared_ptr<const container_start> trial_copy;
  /// As TaskInfo.volume_data.
  std::vector<std::pair<std::string, std::string>> volume_data;
  /// One of its tasks runs on lent room.
  bool is_borrower = false;
  /// Of that task. Lower ones are evicted first.
  int32_t priority = 0;
};

/// The container of a command, with the variables that all containers get.
/// @param executor The built-in one that runs it.
container_start
configure_task(const v1::FrameworkInfo& framework,
               const v1::ExecutorInfo& executor, const v1::TaskInfo& task,
               const std::string& agent, const container_id& container,
               const std::filesystem::path& sandbox, const gpu_set& gpus = {});

/// The same for a custom executor, whose limits cover those of its `tasks`.
container_start configure_executor(
  const v1::FrameworkInfo& framework, const v1::ExecutorInfo& executor,
  const std::vector<const v1::TaskInfo*>& tasks, const std::string& agent,
  const container_id& container, const std::filesystem::path& sandbox,
  const v1::Confinement& confinement = {});

/// Only ports among its resources count: a task must not probe any others.
std::set<transport_port> exclusive_ports_of(const v1::TaskInfo& task);

/// "64 MiB".
std::string mebibytes(uint64_t bytes);

} // namespace agora
