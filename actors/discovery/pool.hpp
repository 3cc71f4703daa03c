// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/contract/routing_rule.hpp"

#include "agora/service/catalog.pb.h"

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>

namespace agora::discovery {

using steady_time = std::chrono::steady_clock::time_point;
using service_ptr = std::shared_ptr<const catalog::Service>;

// What outputs are given. Every text in a route or a backend has been
// validated, and has no quotes, line breaks or other syntax.

/// A secret with the users of a path: its role, and its name.
using users_secret = std::pair<std::string, std::string>;

/// Who may ask for a path, and for those below it.
struct access_rule {
  /// It does not end with '/', so the root is empty.
  std::string path;
  /// In CIDR notation. Empty allows all clients.
  std::vector<std::string> networks;
  std::optional<users_secret> users;

  friend bool operator==(const access_rule&, const access_rule&) = default;
};

/// How a backend treats its traffic. Apps that share a backend must agree.
struct backend_settings {
  bool is_http = false;
  std::string balance = "roundrobin";
  bool sticky = false;
  /// The name of a file; its ports then speak TLS.
  std::string certificate;
  bool redirects_to_https = false;
  bool hsts = false;
  /// Removed from the start of each path. It does not end with '/'.
  std::string stripped_path;
  /// In CIDR notation. Empty allows all clients.
  std::vector<std::string> allowed_networks;
  /// Empty for the balancer's own.
  std::string bind_address;
  /// The tenant_token of its owner; empty for the administrator. See zone_map.
  std::string tenant;
  /// A request must pass all that cover its path.
  std::vector<access_rule> access = {};
  /// Requests for these hosts are redirected to `main_host`.
  std::vector<std::string> redirected_hosts = {};
  std::string main_host = {};
  /// How long a server may stay silent; 0 for the proxy's default.
  uint32_t timeout_seconds = 0;
  /// It has `httpsOnly`, so it cannot be reached without a certificate.
  bool needs_certificate = false;
  bool compresses = false;
  /// Its servers speak HTTP/2 without TLS.
  bool is_grpc = false;
  /// Its hosts are redirected to HTTPS if the cluster issues certificates.
  bool prefers_https = false;
  /// It has `httpsOnly: false`, so even passwords may come without TLS.
  bool allows_plain_http = false;

  friend bool operator==(const backend_settings&, const backend_settings&)
    = default;
};

/// All of a backend but its servers. HAProxy reloads when it changes.
struct route {
  backend_settings settings;
  std::set<uint16_t> ports;
  std::vector<request_match> matches;
  /// An app in it may sleep: requests wait for a server, and their use is
  /// reported.
  bool holds = false;
  /// With `holds`: requests for this path are no use. It may be empty.
  std::string health_path = {};
  std::set<uint16_t> udp_ports = {};
  /// Which of `ports` and of `udp_ports` listen on the public addresses.
  std::set<uint16_t> public_ports = {};
  std::set<uint16_t> public_udp_ports = {};
  /// Which of `ports` listen only on 127.0.0.1.
  std::set<uint16_t> loopback_ports = {};

  /// Takes the settings of another app in its pool, and adds its entrances.
  void merge(route other);

  bool is_reachable() const {
    return !ports.empty() || !matches.empty() || !udp_ports.empty();
  }

  friend bool operator==(const route&, const route&) = default;
};

/// One port of a ready instance.
struct server {
  /// An IP address.
  std::string address;
  uint16_t port = 0;
  uint32_t weight = 0;
  /// Whether HAProxy checks it. It would dial a port that nothing listens on
  /// for ever, such as a worker's default port, or one of an emulated agent.
  bool is_checked = false;
  /// It has a limited share, so it must not stand in for the others.
  bool is_canary = false;

  /// "10.0.0.1:80" or "[::1]:80".
  std::string endpoint() const;

  friend bool operator==(const server&, const server&) = default;
};

struct backend {
  route routing;
  /// By server_name.
  std::map<std::string, server> servers;
  bool is_asleep = false;
};

/// The hosts that have an owner: whole names and suffixes, without a final dot.
/// Each has a list of tenant_tokens, such as ",ads,shop,". A request is in the
/// zone of its whole host, or else of the longest suffix. A tenant's match for
/// anything but a whole host applies only in no zone, or in one that lists it.
using zone_map = std::map<std::pair<match_kind, std::string>, std::string>;

/// The host names in each file of the directory of certificates.
using certificate_names = std::map<std::string, std::vector<std::string>>;

/// A pool without members, which has the zones and stores the grants.
inline constexpr const char* owners_pool = ":owners";

/// One app, or the apps of one deployment group: the unit of change.
struct pool {
  std::string framework;
  std::vector<service_ptr> members;
  /// What the route table needs after a restart, besides the members.
  catalog::StoredPool decisions;
  /// By name: "FRAMEWORK:APP:PORT_INDEX".
  std::map<std::string, backend> backends;
  /// The role of the tenant that runs its members; empty for the administrator.
  std::string tenant;
  zone_map zones;
};

using pool_ptr = std::shared_ptr<const pool>;

/// By the pool's name. A null pool was removed.
using pool_changes = std::map<std::string, pool_ptr>;

/// Puts an instance's own `address` and ports in the place of its host's.
void route_to_task(catalog::Instance& one, const std::string& address);

/// The IP address of its agent; empty if that is not resolved.
const std::string& agent_address_of(const catalog::Instance& one);

/// Whether it is ready, or was when the masters lost its agent.
bool is_serving(const catalog::Instance& one);

/// Whether it is ready for outputs with weights only; see needs_weight.
bool serves_by_weight(const catalog::Instance& one);

/// Whether the service has an instance that is serving and not silent.
bool has_answering_instance(const catalog::Service& service);

/// Whether an instance gets traffic. A ready one that is silent still does
/// unless there is an alternative, because a late answer is better than none.
bool is_routed(const catalog::Instance& one, bool has_alternative);

bool is_framework_name(std::string_view name);

/// "search" for "search/ranking". Limits count by it, because a tenant can
/// create others below itself.
std::string top_tenant(const std::string& tenant);

/// A role in a form that is safe in a configuration.
std::string tenant_token(const std::string& role);

/// The name of an instance in every backend, on every balancer.
std::string server_name(const std::string& instance_id);

/// 16 hex digits that depend on `text` alone. Not cryptographic.
std::string fingerprint(std::string_view text);

/// Of several matches that fit a request, the one with the lowest rank wins:
/// whole host names before patterns before none, then the longest path.
uint64_t rank_of(const request_match& match);

} // namespace agora::discovery
