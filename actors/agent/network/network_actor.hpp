// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/network/kernel/task_flows.hpp"
#include "actors/agent/network/network_effects.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/fwd.hpp>

#include <atomic>
#include <mutex>

namespace agora::network {

/// What the network actor shares: the agent exchanges updates and reports in
/// the order of its session, and the resolver answers without a message.
struct network_books {
  explicit network_books(network_view stored = {})
    : machine(std::move(stored)) {
    // nop
  }

  /// Tells the agent that a report may be due. @pre The mutex is held.
  void notify() {
    has_news = true;
    if (wake)
      wake();
  }

  /// The agent asks for a report at each flush, which must cost nothing.
  std::atomic<bool> has_news = false;

  /// For the rest. Never held during a job.
  std::mutex mutex;
  network_machine machine;
  view_journal journal;
  task_spaces spaces;
  name_servers servers;
  /// Empty while no agent runs.
  std::function<void()> wake;
};

/// The agent has started or ended, or the machine has taken an update.
struct view_change {
  std::vector<Probe> probes = {};
  bool has_drains = false;
};

/// A task waits for its layout, for its admission, or until its rules are gone.
struct task_wait {
  enum class goal : uint8_t { layout, admission, release };

  goal awaited;
  /// For the layout, it has only its identity.
  Member member;
  std::function<void(const status&)> done;
};

/// An address has been given back, and its flows are stale.
struct lease_end {};

/// Spawns the actor "cluster network", which takes these three messages. It
/// does nothing until an agent runs and the cluster has a network.
/// @param timeout Of a wait for the layout or the admission.
caf::actor spawn_network_actor(caf::actor_system& system,
                               std::shared_ptr<network_books> books,
                               std::shared_ptr<network_effects> effects,
                               std::chrono::milliseconds timeout);

} // namespace agora::network

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::network::view_change)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::network::task_wait)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::network::lease_end)
