// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/certificate_follower.hpp"
#include "actors/discovery/output.hpp"
#include "runtime/contract/balancer_keys.hpp"
#include "runtime/messaging/address.hpp"

#include <optional>

namespace agora::discovery {

/// How long a client may keep an idle connection, or take for its request's
/// header. An old worker serves no new request after that.
inline constexpr std::chrono::seconds haproxy_idle_timeout{10};

/// The cluster's name, and the masters' HTTP ports behind it.
struct name_route {
  /// Empty for none.
  std::string host;
  /// HOST:PORT by number.
  std::map<uint32_t, std::string> masters;
  /// The number of the master on this machine.
  std::optional<uint32_t> preferred;
  /// PEM.
  std::string ca;
  bool hsts = false;
};

/// What a certificate_follower has brought.
struct automatic_https {
  /// An absolute path without quotes; empty without a follower.
  std::string directory;
  std::string version;
  std::vector<std::string> challenges;
  name_route name = {};
  /// See certificate_follower.
  std::set<std::string> redirected_hosts = {};
};

struct haproxy_layout {
  /// Where service ports listen.
  std::string service_host = "127.0.0.1";
  std::optional<node_address> http;
  std::optional<node_address> https;
  /// An absolute path without quotes; empty for none.
  std::string certificates;
  /// The file is HAProxy's only one, so it has the process' settings too.
  bool is_standalone = true;
  /// What the names of the files beside the configuration begin with.
  std::string file_prefix = "agora";
  /// The files in `certificates` that `https` serves.
  std::vector<std::string> served_certificates = {};
  /// Networks whose forwarding headers are passed on.
  std::vector<std::string> trusted_proxies = {};
  zone_map zones = {};
  automatic_https automatic = {};
  /// Apps get only the client's address that this proxy has found.
  bool is_strict = false;
  /// What listens on 0.0.0.0 listens on all IPv6 addresses too.
  bool adds_ipv6 = false;
  /// Writes the lines of access_log to its standard output.
  bool logs_requests = false;
  /// A path whose list is missing here is closed.
  std::map<users_secret, user_list> users = {};
  /// Who reaches the ports that no app has published; see source_filter.
  std::optional<std::string> sources = {};
};

/// Whether `https` is open, which needs a source of certificates.
bool serves_https(const haproxy_layout& layout);

/// The backends that go into one configuration, by name.
using backend_map = std::map<std::string, const backend*>;

struct haproxy_config {
  std::string text;
  /// The files beside it that it names. A name depends on the file's contents.
  std::map<std::string, std::string> files;
  /// The name of an empty backend in `text`. It depends on all but the servers,
  /// so a running HAProxy tells by it whether it needs a reload.
  std::string marker;
};

/// @param taken_ports Are left out.
/// @param salt Goes into the marker.
haproxy_config render_haproxy_config(const haproxy_layout& layout,
                                     const backend_map& backends,
                                     const std::set<uint16_t>& taken_ports,
                                     const std::string& salt);

/// Why this layout cannot serve a route; empty if it can.
std::string unsupported_by(const haproxy_layout& layout, const route& routing);

/// Where one of a route's ports listens.
std::vector<std::string> listen_hosts(const haproxy_layout& layout,
                                      const route& routing, bool is_public);

/// The same for one of its TCP ports, which may be on loopback.
std::vector<std::string> tcp_hosts(const haproxy_layout& layout,
                                   const route& routing, uint16_t port);

std::string frontend_name(uint16_t port);

} // namespace agora::discovery
