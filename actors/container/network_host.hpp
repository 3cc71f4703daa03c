// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <caf/fwd.hpp>

#include <functional>
#include <map>
#include <optional>
#include <string>

namespace agora {

/// An agent's part of the cluster network, as a seam. The agent only carries
/// its messages, which are in agora/network/agent.proto. No call blocks.
class network_host {
public:
  virtual ~network_host() = default;

  /// Before `start`, and before any container is set up or cleaned up.
  virtual void spawn_actors(caf::actor_system&) {
  }

  /// After the last container's job. Earlier changes are still carried out.
  virtual void stop_actors() {
  }

  /// @param wake Called from any thread when a report may be due. An empty
  ///        one says that the agent has ended.
  virtual void start(std::function<void()> wake) = 0;

  /// Takes a serialized Update from the leader.
  virtual void receive(const std::string& update) = 0;

  /// The session with the leader is over.
  virtual void disconnect() = 0;

  /// A serialized Report, if there is news for the leader.
  virtual std::optional<std::string> take_report() = 0;

  /// A serialized doctor.Firewall.
  virtual std::string firewall_report() const = 0;

  virtual std::map<std::string, double> metrics() const = 0;
};

} // namespace agora
