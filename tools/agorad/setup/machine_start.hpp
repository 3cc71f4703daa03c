// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agorad/setup/cluster_access.hpp"
#include "tools/agorad/setup/node_runner.hpp"
#include "tools/agorad/setup/setup_request.hpp"

namespace agora::setup {

/// Starts the nodes of a machine whose settings are written, and waits until
/// they serve. Each step first looks whether it is done, so a run that was
/// interrupted can be repeated.
class machine_start {
public:
  machine_start(caf::actor_system& system, setup_request& request,
                node_runner& runner)
    : system_(system),
      settings_(request.settings),
      own_(request.own),
      runner_(runner) {
    // nop
  }

  status run();

private:
  status bootstrap();
  /// In place of bootstrap(), for a master that has a backup's data.
  status take_over();
  /// Runs the master until `prepare` succeeds, and ends the first stage.
  status
  run_master_alone(const std::vector<std::string>& flags,
                   const std::function<status(const cluster_access&)>& prepare);
  /// Waits until the schedulers of a restored site accept changes.
  status await_recovery();
  status start_server();
  status become_voter(const cluster_access& admin);
  status ask_for_membership(const cluster_access& admin);
  /// Tells the cluster the new address of a master that is a member.
  status announce_move(const cluster_access& admin);
  status provide_agent_certificate();
  status provide_token(const cluster_access& admin, const std::string& kind,
                       session::Principal::Level level);
  /// Waits until the agent is attached, and the leader reaches it.
  status await_agent();
  status check_dial_back(const cluster_access& cluster);
  status await_answer(const std::string& kind, const std::string& path);
  status probe(const cluster_access& viewer, const std::string& kind,
               const std::string& path) const;

  /// Restarts a node that may run with older settings, once.
  status launch(const std::string& kind);

  /// Repeats `attempt` for a limited time, while the node runs.
  status await(const std::string& kind, const std::function<status()>& attempt);

  caf::actor_system& system_;
  const setup_settings& settings_;
  machine& own_;
  node_runner& runner_;
  std::set<std::string> launched_;
  std::optional<std::chrono::steady_clock::time_point> unreached_since_;
};

} // namespace agora::setup
