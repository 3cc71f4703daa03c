// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/output.hpp"
#include "actors/discovery/routing/app_routes.hpp"
#include "actors/discovery/routing/claim_table.hpp"

namespace agora::discovery {

/// Turns services into pools, and decides conflicts between them: an app keeps
/// the host names and ports that it holds, and of those that ask at the same
/// time the earliest claim wins. A change costs as much as its own pool.
class route_table {
public:
  explicit route_table(routing_options options) : options_(std::move(options)) {
    // nop
  }

  /// Adds or replaces the service `name`; null removes it.
  void put(const std::string& name, service_ptr service);

  /// Before the first put: what was decided before this process started.
  void restore(const catalog::StoredPool& stored);

  /// The pools that have changed since the last call.
  pool_changes take_changes();

  /// Why services are not routed as they ask, by their name.
  const pool_findings& findings() const {
    return findings_;
  }

  /// Changes whenever findings() or the members of a pool do.
  uint64_t findings_version() const {
    return findings_version_;
  }

  /// The names of the services in a pool.
  std::set<std::string> members_of(const std::string& pool_name) const;

private:
  struct app {
    service_ptr service;
    result<app_routes> wanted = app_routes{};
    /// Stands in while the present definition has `label_error`.
    std::optional<catalog::Definition> last_valid;
    std::string label_error;
    std::string pool_name;
    /// What it got of `wanted`, by the backend's name.
    std::map<std::string, std::pair<int, port_route>> granted;
    /// It is admitted first, so that it keeps its claims on new terms.
    bool was_holder = false;
  };

  void read_definition(app& which) const;
  void move_to_pool(const std::string& name, app& which, std::string pool_name);
  void admit_waiting();
  void admit(const std::string& name, app& which);
  std::vector<pool_finding> grant(const std::string& name, app& which);
  void set_findings(const std::string& name, std::vector<pool_finding> found);
  pool_ptr build_pool(const std::string& pool_name) const;

  routing_options options_;
  std::map<std::string, app> apps_;
  std::map<std::string, std::set<std::string>> members_;
  claim_table claims_;
  /// Apps whose definition has changed, and apps that wait for a claim.
  std::set<std::string> redefined_;
  std::set<std::string> waiting_;
  bool has_released_ = false;
  std::set<std::string> changed_pools_;
  pool_findings findings_;
  uint64_t findings_version_ = 0;
};

} // namespace agora::discovery
