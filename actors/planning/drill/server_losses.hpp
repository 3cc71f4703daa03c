// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/planning/drill/recovery_planner.hpp"

namespace agora::drill {

/// The nodes that run outside of tasks, by the hosts that they advertise.
struct server_hosts {
  /// Of the connected voters.
  std::vector<std::string> masters;
  size_t voters = 0;
  /// Of the active and the standby schedulers, by their framework's name.
  std::map<std::string, std::vector<std::string>> schedulers;
  /// Of the connected balancers that have a proxy, by the same name.
  std::map<std::string, std::vector<std::string>> balancers;
};

/// Adds a problem for each kind of server that the lost machines take with
/// them. A machine is lost if all attached agents of its host are.
void judge_servers(const cluster_copy& cluster, const scenario& what,
                   const server_hosts& servers, Report& out);

} // namespace agora::drill
