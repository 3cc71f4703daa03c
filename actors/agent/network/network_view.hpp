// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/network/address_plan.hpp"
#include "runtime/network/network_policy.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace agora::network {

/// What the leader has told this agent: all nodes, and the services that the
/// agent's tasks may reach.
class network_view {
public:
  /// Puts in what the leader has left out because this view has it. So what is
  /// applied and stored never depends on an earlier update.
  void complete(Update& update) const;

  /// @param update A snapshot must be whole.
  /// @returns the services that it has added, changed or removed.
  std::set<identity> apply(const Update& update);

  /// The update that makes an empty view equal to this one.
  Update snapshot() const;

  /// Unset while the cluster has no network.
  const std::optional<cluster::NetworkSettings>& settings() const {
    return settings_;
  }

  /// As in Update.
  bool tunnels_hosts() const {
    return tunnels_hosts_;
  }

  /// By agent id.
  const std::map<std::string, cluster::NetworkNode>& nodes() const {
    return nodes_;
  }

  const std::map<identity, Service>& services() const {
    return services_;
  }

  /// Null while this agent has no subnet.
  const cluster::NetworkNode* own_node() const;

  const Service* find(const identity& name) const;

  /// 0 if it is not known.
  uint32_t tenant_number(const std::string& tenant) const;

  /// The addresses that `host` has for the client. Nothing if it names no
  /// service; empty for a number that no instance has.
  std::optional<std::vector<ipv4>> resolve(const identity& client,
                                           const std::string& host) const;

private:
  void put(const identity& name, const Service& service);
  void erase(const identity& name);

  std::optional<cluster::NetworkSettings> settings_;
  bool tunnels_hosts_ = false;
  std::string agent_id_;
  std::map<std::string, cluster::NetworkNode> nodes_;
  std::map<std::string, uint32_t> tenants_;
  std::map<identity, Service> services_;
  /// The services that have a dotted name, or the host name of a VIP.
  std::map<identity, std::set<identity>> hosts_;
};

} // namespace agora::network
