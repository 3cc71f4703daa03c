// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/catalog/service_catalog.hpp"
#include "actors/discovery/checks/address_table.hpp"
#include "actors/discovery/checks/check_table.hpp"
#include "actors/discovery/checks/reach_table.hpp"
#include "actors/discovery/routing/route_table.hpp"
#include "actors/discovery/source_update.hpp"
#include "actors/discovery/verification/catalog_verifier.hpp"

namespace agora::discovery {

struct source_state {
  /// Never reused.
  size_t number = 0;
  /// Of a tenant: the source that is its root, and the address that it names.
  std::optional<size_t> root;
  std::string announced_url;
  /// Of a tenant, as its root names it.
  std::string role;
  /// Empty until its first snapshot, unless it is a tenant.
  std::string framework;
  std::string url;
  bool was_tried = false;
  bool is_live = false;
  stream_position position;
  /// When the catalog was last known to be current.
  steady_time heard_at;
  /// What it was last told.
  std::string reported;
  std::shared_ptr<const catalog::Findings> findings;
  /// For its next report.
  std::vector<catalog::TrafficSample> traffic;
};

struct output_state {
  std::string kind;
  /// Not yet given to it. A pool's newer state replaces its older one.
  pool_changes pending = {};
  /// When the oldest change arrived that is pending; that is being applied.
  std::optional<steady_time> pending_since = {};
  std::optional<steady_time> applying_since = {};
  bool is_syncing = false;
  /// A sync is due although no pool may have changed.
  bool is_outdated = false;
  steady_time poll_at = {};
  /// Of each source: as of the last batch, and of the last that was applied.
  std::map<size_t, stream_position> given = {};
  std::map<size_t, stream_position> applied = {};
  /// Server names: those of the last batch, and those that it has drained.
  std::set<std::string> draining = {};
  std::set<std::string> drained = {};
  output_report last = {};
  pool_findings findings = {};
  pool_findings secured_hosts = {};

  uint64_t updates = 0;
  std::chrono::duration<double> delay_sum = {};
  std::chrono::duration<double> last_delay = {};
};

/// All decisions of a discovery process: no actor, no clock, no I/O. Each
/// output has one batch in flight, so a slow one holds up no other.
class discovery_machine {
public:
  struct settings {
    routing_options routing;
    size_t sources = 1;
    std::vector<std::string> output_kinds;
    /// Of this process' API.
    std::string url;
    /// See service_catalog.
    std::string epoch;
  };

  discovery_machine(settings given,
                    const std::vector<catalog::StoredPool>& stored,
                    steady_time now);

  /// @returns errc::conflict, and changes nothing, if another source is the
  ///          same framework.
  status take_update(source_update update);

  /// Null unless the source is a root that is away, and has named its masters.
  const root_identity* absent_root(size_t source) const;

  /// Ignored unless its root is away. It removes no tenant, because only the
  /// root knows whether a restore has lost one.
  void take_master_update(const master_update& update, steady_time now);

  /// Nothing while the output is busy or not due, and before there is a
  /// catalog: a first start must not empty a proxy that has routes.
  std::optional<output_batch> take_batch(size_t output, steady_time now);

  /// Makes a sync of each output due.
  void wake_outputs();

  void take_report(size_t output, output_report report, steady_time now);

  /// Nothing unless it differs from the last.
  std::optional<balancer_report> take_source_report(size_t source);

  /// The probes that are due; see check_table and reach_table.
  std::vector<probe> take_probes(steady_time now);

  void take_probe_results(const std::vector<probe_result>& results,
                          steady_time now);

  /// When take_batch or take_probes may have something without a new input.
  std::optional<steady_time> next_deadline() const;

  bool has_catalog() const {
    return has_catalog_;
  }

  const service_catalog& services() const {
    return catalog_;
  }

  const route_table& routes() const {
    return routes_;
  }

  /// The configured ones, and then the tenants of those that are roots.
  const std::vector<source_state>& sources() const {
    return sources_;
  }

  const std::map<size_t, catalog_verifier>& verifiers() const {
    return verifiers_;
  }

  const std::vector<output_state>& outputs() const {
    return outputs_;
  }

private:
  void take_facts(const source_state& source, const source_update& update);
  service_ptr verified(const std::string& name);
  service_ptr without_ended(const std::string& name, service_ptr service);
  void note_drains(const std::string& name);
  std::set<std::string> take_checked_changes();
  void distribute(std::optional<steady_time> received);
  void collect_findings();
  source_state* find_source(size_t number);
  void set_tenants(size_t root, const catalog::Tenants& tenants,
                   steady_time now, bool keeps_others);
  void forget_unknown_frameworks();

  std::string url_;
  /// What the frameworks say, and what is left of it after all checks.
  service_catalog listed_{""};
  service_catalog catalog_;
  /// By source, for each root that sends facts.
  std::map<size_t, catalog_verifier> verifiers_;
  route_table routes_;
  check_table checks_;
  reach_table reaches_;
  address_table addresses_;
  std::vector<source_state> sources_;
  size_t next_source_ = 0;
  std::vector<output_state> outputs_;
  bool has_catalog_ = false;
  bool knows_all_frameworks_ = false;
  /// The ids of draining instances, by the service's name.
  std::map<std::string, std::vector<std::string>> draining_;
  /// The same for those that stay routed; see catalog::Instance::is_held.
  std::map<std::string, std::vector<std::string>> held_;
  /// The route table's version that the sources' findings are of.
  std::optional<uint64_t> findings_version_;
};

} // namespace agora::discovery
