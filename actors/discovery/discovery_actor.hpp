// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/interfaces.hpp"
#include "actors/discovery/routing/app_routes.hpp"
#include "actors/discovery/scheduler_urls.hpp"
#include "runtime/messaging/address.hpp"

#include <atomic>

namespace agora::discovery {

class access_log;

struct discovery_options {
  /// How service frameworks know this balancer.
  std::string name;
  /// Of this process' API.
  std::string url;
  /// For each framework, the URLs of its schedulers.
  std::vector<scheduler_urls_ptr> sources;
  /// If set, they replace those that a root names. An automatic source needs
  /// them.
  std::vector<node_address> masters;
  routing_options routing;
  std::vector<std::shared_ptr<output>> outputs;
  /// Null for none.
  std::shared_ptr<const access_log> requests;
  /// What the catalog's store holds.
  std::vector<catalog::StoredPool> stored;
  /// See source_options.
  bool unregisters_at_exit = false;
  /// Read at the exit: the proxies keep serving, and drains wait for the next
  /// process.
  std::shared_ptr<std::atomic<bool>> keeps_proxies
    = std::make_shared<std::atomic<bool>>(false);
};

/// Starts discovery with its sources and outputs, which end when it does.
discovery_actor spawn_discovery(caf::actor_system& system,
                                discovery_options options);

} // namespace agora::discovery
