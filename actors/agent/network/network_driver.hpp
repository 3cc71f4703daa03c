// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/rule_keeper.hpp"
#include "actors/agent/network/network_actor.hpp"
#include "actors/container/network_host.hpp"

namespace agora::network {

/// The cluster network of a real host, as the agent and its tasks' jobs see it.
/// It passes all that waits or blocks to its actor. Thread-safe.
class network_driver final : public network_host {
public:
  network_driver(agent_network_settings settings,
                 std::shared_ptr<firewall::rule_keeper> rules);

  void spawn_actors(caf::actor_system& system) override;
  void stop_actors() override;
  void start(std::function<void()> wake) override;
  void receive(const std::string& update) override;
  void disconnect() override;
  std::optional<std::string> take_report() override;

  std::string firewall_report() const override;

  std::map<std::string, double> metrics() const override {
    return rules_->metrics();
  }

  const agent_network_settings& settings() const {
    return settings_;
  }

  address_leases& leases() {
    return *leases_;
  }

  /// Call it after a lease has ended. The tasks that end together share a walk.
  void clear_flows_soon();

  /// Before `start`: a task of an earlier process.
  /// @param space The file of its network namespace.
  void adopt(const Member& member, const std::filesystem::path& space);

  // -- these wait, up to the timeout of CNI's calls ---------------------------

  /// Announces a task, and returns where it gets its address.
  result<node_layout> prepare(const identity& who);

  /// Returns once the task's rules are in force. `release` is due either way.
  status admit(const Member& member, const std::filesystem::path& space);

  /// Withdraws the task's rules, before its address is given back.
  status release(const Member& member);

private:
  status await(task_wait::goal awaited, const Member& member);

  const agent_network_settings settings_;
  const std::shared_ptr<firewall::rule_keeper> rules_;
  const std::shared_ptr<address_leases> leases_;
  std::atomic<bool> must_ask_for_machines_ = rules_->wants_machines();
  const std::shared_ptr<network_books> books_;
  caf::actor actor_;
};

} // namespace agora::network
