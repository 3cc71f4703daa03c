// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/service_change.hpp"

#include <set>
#include <vector>

namespace agora::service {

/// Assigns and checks the service ports of one change. Each tenant has ports of
/// its own, out of its parent's, so that no two can collide on a balancer.
class port_assigner {
public:
  port_assigner(const service_change& change, const service_table& table);

  /// Gives each port 0 the service port that it had, or the lowest free one; a
  /// tenant, the ports for its own apps.
  void assign(App& app, const Spec* before, findings& found);

  /// Checks the HAPROXY_n_PORT labels, which stand in for service ports.
  void check_labels(const App& app, const Spec* before, findings& found) const;

private:
  void assign_to_tenant(App& app, findings& found);
  void check_own(uint32_t port, const std::string& path, findings& found) const;
  uint32_t earlier_port(const Spec* before, int index);
  uint32_t free_port();
  /// Those of `among` that no app and no tenant has.
  ranges unused(const ranges& among) const;

  const service_table& table_;
  /// What ports are chosen from.
  ranges pool_;
  ranges of_tenants_;
  /// Kept for the definitions that will adopt them.
  std::set<uint32_t> of_orphans_;
  /// Those in any `publish`, or on loopback.
  std::set<uint32_t> published_;
  std::set<uint32_t> named_;
  uint64_t next_ = 0;
};

} // namespace agora::service
