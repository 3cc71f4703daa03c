// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/pool.hpp"

namespace agora::discovery {

/// How one port of a service joins a backend.
struct backend_member {
  /// The port's index.
  int port = 0;
  /// Of each instance, by its label.
  uint32_t weight = 0;
  /// See is_routed.
  bool has_alternative = false;
  /// No other app is in its pool, so only the ratio of its weights matters.
  bool is_alone = true;
};

/// Adds a server for each routed instance. Canaries together get their
/// canary_percent of the service's weight, rounded down. If only one version
/// answers it gets everything, but a canary at 0 % never gets anything.
void add_servers(const catalog::Service& service, const backend_member& member,
                 backend& into);

/// While a member has canaries, replaces the algorithms that go by load with
/// round robin: a version that fails quickly would attract most requests.
void balance_by_weight(pool& which);

} // namespace agora::discovery
