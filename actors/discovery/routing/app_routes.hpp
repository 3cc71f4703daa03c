// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/pool.hpp"

#include <optional>

namespace agora::discovery {

struct routing_options {
  /// Serve only ports with one of these HAPROXY_GROUP values. Empty: all.
  std::vector<std::string> groups;
  /// Give an app without a host name or a rule the path that is its id, as
  /// Bamboo does.
  bool routes_by_id = false;
  /// At the start. Unset if this balancer serves none.
  std::optional<certificate_names> certificates = {};
  /// Whether the label LOOPBACK has an effect.
  bool serves_loopback = false;
};

struct port_route {
  route routing;
  uint32_t weight = 100;
};

/// What an app's labels and rule ask for.
struct app_routes {
  /// HAPROXY_DEPLOYMENT_GROUP: apps with the same share their backends.
  std::string deployment_group;
  /// By the index of the port.
  std::map<int, port_route> ports;
  /// Labels that have no effect, as sentences.
  std::vector<std::string> notes;
  /// Whether a port is missing only because of `routing_options::groups`.
  bool has_other_group = false;
};

/// Parses marathon-lb's labels and Bamboo's rule.
/// @returns errc::invalid_argument, naming the label, for a bad value, and for
///          an unsupported label that may restrict access.
result<app_routes> read_routes(const catalog::Definition& app,
                               const routing_options& options);

/// Whether the routes of `valid` may stand in for those of `bad`: they have the
/// same ports, and differ in no label that may restrict access.
bool may_stand_in(const catalog::Definition& valid,
                  const catalog::Definition& bad);

} // namespace agora::discovery
