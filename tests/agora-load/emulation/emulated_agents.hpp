// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent_messages.hpp"
#include "runtime/base/result.hpp"
#include "runtime/messaging/address.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <vector>

namespace agora::load {

class emulated_processes;

/// The resources of each emulated agent, also of real ones.
inline constexpr const char* agent_resources_text = "cpus:32;mem:1024";

struct emulated_agents_options {
  std::vector<node_address> masters;
  /// For the database that all of them share, and empty folders.
  std::filesystem::path work_dir;
  /// Connections to the master: each is an actor system of its own.
  uint32_t connections = 1;
  /// They offer ports, and their host is 127.0.0.1.
  bool on_loopback = false;
  /// Each agent dials for itself; `connections` then counts actor systems only.
  bool connection_per_agent = false;
  /// How many values the agents' attribute `rack` has; 0 for no attribute.
  uint32_t racks = 0;
  /// They join the cluster network, if there is one.
  bool has_network = false;
};

/// Agents by the thousand in one process: each is the agent's own code over
/// the real messages, with a session of its own, on one database with fsync;
/// only processes and sandboxes do not exist. Plain C++ outside; they end with
/// the process.
class emulated_agents {
public:
  /// @param processes Must outlive the process's last agent.
  /// Fails: as open_rocksdb_store.
  static result<std::unique_ptr<emulated_agents>>
  open(emulated_agents_options options, emulated_processes& processes);

  virtual ~emulated_agents();

  /// Starts the agents numbered from `first`; calls `progress` now and then
  /// with the count of those that were started so far. Fails: as spawn_agent.
  virtual status start(uint32_t first, uint32_t count,
                       const std::function<void()>& progress)
    = 0;

  virtual size_t started() const = 0;

  /// Says what unsettled() waits for from here on.
  virtual void expect(std::function<bool(const agent_status&)> settled) = 0;

  /// Asks the agents of which that was not true before; returns of how many it
  /// still is not, or who do not answer.
  virtual size_t unsettled() = 0;
};

} // namespace agora::load
