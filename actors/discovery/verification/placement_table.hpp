// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/pool.hpp"

namespace agora::discovery {

/// The tasks and agents that one root has reported.
///
/// Each answer depends on a *topic*: an instance's key, a host, an endpoint or
/// an address. take() names the topics that have changed, so only those are
/// checked again.
class placement_table {
public:
  placement_table() = default;
  // The indexes point into the tables, so a copy would share them.
  placement_table(placement_table&&) = default;
  placement_table& operator=(placement_table&&) = default;

  /// @returns the changed topics, unless the facts are complete.
  std::set<std::string> take(const catalog::Facts& facts);

  /// The topic of is_anothers().
  static std::string endpoint(const std::string& host, uint32_t port);

  /// A task of the instance at `host` that has `port`, or any for port 0; null
  /// if there is none. This alone ties an instance to a host.
  /// @param key See catalog::Facts::Task::instance.
  const catalog::Facts::Task*
  find(const std::string& key, const std::string& host, uint32_t port) const;

  /// Whether a reachable task of another instance has the port.
  bool is_anothers(const std::string& key, const std::string& host,
                   uint32_t port) const;

  /// Notes that its own scheduler has dropped an instance.
  /// @returns the changed topics.
  std::set<std::string> release(const std::string& key);

  /// Whether a task of another instance has the port, and was not released.
  bool is_in_use(const std::string& key, const std::string& host, uint32_t port,
                 bool counts_unreachable) const;

  /// The tasks that have an address on a named network.
  const std::set<const catalog::Facts::Task*>&
  holders_of(const std::string& address) const;

  /// Whether an agent at `host` offers the port; for port 0, whether one
  /// exists.
  bool is_offered(const std::string& host, uint32_t port) const;

  /// The HTTP ports of the agents at `host`; 0 for one that is not connected.
  std::set<uint32_t> agent_ports(const std::string& host) const;

private:
  template <class Fact>
  using index = std::map<std::string, std::set<const Fact*>>;

  void take_task(const catalog::Facts::Task& task);

  std::map<std::string, catalog::Facts::Task> tasks_;
  std::map<std::string, catalog::Facts::Agent> agents_;
  index<catalog::Facts::Task> by_instance_;
  index<catalog::Facts::Task> by_host_;
  index<catalog::Facts::Task> by_address_;
  index<catalog::Facts::Agent> agents_by_host_;
  std::set<const catalog::Facts::Task*> released_;
};

} // namespace agora::discovery
