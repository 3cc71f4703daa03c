// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/verification/claim_dates.hpp"
#include "actors/discovery/verification/instance_filter.hpp"

namespace agora::discovery {

/// See catalog::Facts::masters and root_id.
struct root_identity {
  std::string masters;
  std::string id;
};

/// Checks the services of one root and its tenants against that root's facts,
/// and tracks which must be checked again. No clock, no I/O.
class catalog_verifier {
public:
  /// Longer than a failover of the masters; see fact_source.
  static constexpr std::chrono::seconds longest_interruption{10};

  /// @param root The name of its framework.
  explicit catalog_verifier(std::string root) : root_(std::move(root)) {
    // nop
  }

  void take_facts(const catalog::Facts& facts);

  /// Takes only the tasks and agents, which the masters know too.
  /// @param is_watched False if no more will follow.
  /// @pre The root is away.
  void take_master_facts(const catalog::Facts& facts, bool is_watched,
                         steady_time now);

  fact_source source() const {
    return source_;
  }

  /// Null unless the root is away, and has named its masters.
  const root_identity* absent_root() const {
    return source_ != fact_source::root && !identity_.masters.empty()
             ? &identity_
             : nullptr;
  }

  /// @param roles Of all its tenants, by the framework's name.
  void set_tenants(std::map<std::string, std::string> roles);

  /// Whether the changes of the root or of a tenant arrive as they happen.
  void set_live(const std::string& framework, bool is_live, steady_time now);

  /// Whether the service `name` is this root's to check.
  bool covers(const std::string& name) const;

  /// What may be routed of `listed`, which is null for a removed service.
  /// @param before The last result, or the stored one; may be null.
  service_ptr verify(const std::string& name, const service_ptr& listed,
                     const service_ptr& before);

  /// The services for which verify() may have another result now.
  std::set<std::string> take_outdated();

  claim_dates& claims() {
    return claims_;
  }

private:
  struct checked_service {
    std::set<std::string> topics;
    instance_filter::deadline_map deadlines;
  };

  void take_placements(const catalog::Facts& facts);
  void set_source(fact_source source, steady_time now);
  void release_ended(const catalog::Service& before, const service_ptr& listed);
  void note_change(const std::string& topic);
  void remember(const std::string& name, checked_service checked);

  std::string root_;
  root_identity identity_;
  std::map<std::string, std::string> roles_;
  std::set<std::string> live_;
  /// The root also between a snapshot and its stream, while the facts are
  /// fresh.
  fact_source source_ = fact_source::root;
  steady_time source_since_;
  /// Of the root's last update, which comes every 2 s.
  steady_time now_;
  placement_table placed_;
  claim_dates claims_;
  std::map<std::string, checked_service> services_;
  /// Each topic, with each service that depends on it.
  std::set<std::pair<std::string, std::string>> readers_;
  std::set<std::pair<steady_time, std::string>> deadlines_;
  std::set<std::string> outdated_;
};

} // namespace agora::discovery
