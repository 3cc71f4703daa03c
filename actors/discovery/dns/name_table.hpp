// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/pool.hpp"
#include "runtime/dns/dns_message.hpp"

#include <optional>
#include <random>

namespace agora::discovery {

enum class host_kind : uint8_t { master, agent, framework };

/// By their names below the domain.
using host_records = std::map<std::string, std::set<dns_record>>;

/// Set for the names that only masters or agents may have, such as "leader".
std::optional<host_kind> node_kind_of(const std::string& name);

/// The catalog's services by their DNS names, which are those of Mesos-DNS.
/// A name that several services could have belongs to one of them, never to a
/// mixture: see `rank`.
class name_table {
public:
  /// Of one answer.
  static constexpr size_t records_limit = 256;
  /// Monitoring lists all agents by their name. So many A records fit over TCP.
  static constexpr size_t agent_records_limit = 4'000;

  /// Replaces the names of a pool's members. A null pool removes them.
  void put(const std::string& pool_name, const pool_ptr& changed);

  /// Replaces the names of all masters, agents or frameworks.
  void put_hosts(host_kind kind, const host_records& records);

  /// The records of a name below the domain, shuffled.
  /// @param pool_name If given, it gets the pool that the records are of.
  dns_lookup find(const std::string& name, std::mt19937_64& random,
                  std::string* pool_name = nullptr) const;

private:
  /// The lowest wins: nodes, apps, frameworks, and last the tasks of other
  /// frameworks; then the longest name of a framework, so that no tenant
  /// shadows one inside it, then a dotted name before a dashed one, then the
  /// pool's and the app's name.
  using rank = std::tuple<bool, int, bool, std::string, std::string>;
  using record_list = std::shared_ptr<const std::vector<dns_record>>;

  void add_service(const std::string& pool_name,
                   const catalog::Service& service);

  /// By the name read backwards, so that those below a name follow it.
  std::map<std::string, std::map<rank, record_list>> names_;
  std::map<std::string, std::vector<std::pair<std::string, rank>>> by_pool_;
  std::set<host_kind> loaded_;
};

} // namespace agora::discovery
