// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/https/certificates.pb.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace agora::https {

/// One role has 1,000 secrets, and the settings and the name take two.
inline constexpr size_t certificates_limit = 998;
/// Of one top-level tenant.
inline constexpr size_t tenant_certificates_limit = 250;
inline constexpr size_t open_orders_limit = 4;

/// A host that a balancer routes.
struct wanted_host {
  std::string tenant;
  /// Why it must not get a certificate; empty if it may.
  std::string refusal = {};
};

/// What the planner reads. The settings, the name and the records are durable;
/// a new leader learns the rest from the polls of balancers and schedulers.
struct certificate_view {
  Settings settings;
  /// The cluster's; empty for none.
  std::string name;
  std::map<std::string, Record> records;
  std::map<std::string, wanted_host> wanted;
  /// Record.issuer of what the cluster's CA signs now.
  std::string cluster_issuer;
  /// The live schedulers of roots, each with its Work.problem.
  std::map<std::string, std::string> schedulers;
  /// The proxies answer the challenges of all wanted hosts.
  bool are_proxies_ready = false;
  /// Everyone has had time to poll this leader, so silence means absence.
  bool is_settled = false;
  int64_t now_ns = 0;

  bool is_enabled() const {
    return !settings.acme_email().empty() || !settings.private_hosts().empty();
  }

  /// An empty record if there is none.
  const Record& record_of(const std::string& host) const;

  /// Who is to sign for `host`, as in Record; empty if nobody can.
  std::string issuer_for(const std::string& host) const;

  /// Whether its scheduler is to run it, and report the result.
  bool is_open(const Order& order) const;
};

/// The changes of one log entry.
struct order_plan {
  std::vector<Record> put;
  /// The caller adds a certificate of the cluster's CA to these, and puts them.
  std::vector<Record> sign;
  /// A host, or nothing.
  std::string erase;
};

/// Stores the results of `work`, or else begins what is due. A scheduler learns
/// of an order only from its stored record, which also holds the backoff. So no
/// crash loop can exhaust a CA's rate limits.
order_plan plan_orders(const certificate_view& view, const Work& work);

/// Ends the record's order. Renewal is due after two thirds of the lifetime.
void finish_order(Record& record, const Work::Result& outcome, int64_t now_ns);

/// The state of each wanted or stored host, without keys.
std::map<std::string, Certificate>
describe_certificates(const certificate_view& view);

/// See Response.challenges. Other hosts' challenges go to their apps.
std::string challenges_of(const certificate_view& view);

} // namespace agora::https
