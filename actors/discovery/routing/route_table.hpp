// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/output.hpp"
#include "actors/discovery/routing/nested_ports.hpp"
#include "actors/discovery/routing/owner_table.hpp"

namespace agora::discovery {

/// Turns services into pools, and decides conflicts between them: an app keeps
/// the host names and ports that it holds, and of those that ask at the same
/// time the earliest claim wins. Between tenants, owner_table decides first.
/// A change of instances costs as much as its own pool.
class route_table {
public:
  explicit route_table(routing_options options) : options_(std::move(options)) {
    if (options_.certificates)
      owners_.set_certificates(*options_.certificates);
  }

  /// Adds or replaces the service `name`; null removes it.
  void put(const std::string& name, service_ptr service);

  /// Before the first put: what was decided before this process started.
  void restore(const catalog::StoredPool& stored);

  /// Takes what a configured framework says of tenants and grants.
  void put_root(const std::string& root, catalog::Tenants said);

  /// Forgets what all other roots have said.
  void keep_roots(const std::set<std::string>& roots);

  void set_certificates(const certificate_names& files);

  /// No app is routed under this host. Empty for none.
  void set_cluster_name(const std::string& host);

  /// The services that lack a host, a path, a port or a certificate because it
  /// is another's, or because their tenant has too many routes; and those
  /// with an instance that is not where it is listed.
  size_t refused() const;

  /// Whether a conflict keeps the service from all of its routes.
  bool is_left_out(const std::string& name) const;

  /// The services that keep a name only because they have held it before.
  size_t disputed() const;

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

  /// The indexes of the service's ports that have a route.
  std::set<int> routed_ports(const std::string& name) const;

  /// Empty for an unknown service.
  std::string pool_of(const std::string& name) const {
    return apps_.contains(name) ? apps_.at(name).pool_name : "";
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
    std::string tenant;
    /// What it got of `wanted`, by the backend's name.
    std::map<std::string, std::pair<int, port_route>> granted;
    /// It is admitted first, so that it keeps its claims on new terms.
    bool was_holder = false;
    bool is_refused = false;
    bool is_disputed = false;
  };

  void read_definition(app& which) const;
  void move_to_pool(const std::string& name, app& which, std::string pool_name);
  void review_claims(const std::string& name, app& which);
  /// Those within `role`; all if it is empty.
  void review_tenants(const std::string& role = {});
  bool may_use_port(const std::string& name, const std::string& claim) const;
  std::string conflict(const std::string& name, const std::string& key,
                       const std::string& terms) const;
  std::string find_obstacle(const std::string& name,
                            const wanted_claims& wanted,
                            std::string& dispute) const;
  std::optional<wanted_claims> next_claims(const app& which) const;
  std::optional<pool_finding> next_obstacle(const std::string& name,
                                            const app& which) const;
  void add_owners_pool(pool_changes& changes);
  void admit_waiting();
  void admit(const std::string& name, app& which);
  std::vector<pool_finding> grant(const std::string& name, app& which);
  void set_findings(const std::string& name, std::vector<pool_finding> found);
  pool_ptr build_pool(const std::string& pool_name) const;

  routing_options options_;
  std::string cluster_name_;
  std::map<std::string, app> apps_;
  std::map<std::string, std::set<std::string>> members_;
  claim_table claims_;
  owner_table owners_;
  nested_ports nested_;
  /// The tenants whose children's ports have changed.
  std::set<std::string> changed_parents_;
  /// As the outputs have them.
  zone_map zones_;
  bool roots_have_changed_ = false;
  /// Apps whose definition has changed, and apps that wait for a claim.
  std::set<std::string> redefined_;
  std::set<std::string> waiting_;
  bool has_released_ = false;
  std::set<std::string> changed_pools_;
  pool_findings findings_;
  uint64_t findings_version_ = 0;
};

} // namespace agora::discovery
