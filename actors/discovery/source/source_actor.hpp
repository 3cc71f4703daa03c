// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/interfaces.hpp"
#include "actors/discovery/scheduler_urls.hpp"

#include <atomic>

namespace agora::discovery {

struct source_options {
  size_t index = 0;
  /// Of the framework's schedulers.
  std::vector<std::string> urls;
  /// Of this balancer.
  std::string name;
  /// No proxy outlives this process, so drains need not wait for its return.
  bool unregisters_at_exit = false;
  /// Overrides that; see discovery_options.
  std::shared_ptr<const std::atomic<bool>> keeps_proxies = {};
  /// Of a tenant: the framework that must answer.
  std::string framework = {};
  /// Of a tenant: the schedulers of its root.
  scheduler_urls_ptr root = {};
  /// Of a tenant: see host_resolver::confine.
  std::vector<std::string> trusted_urls = {};
  /// Of a tenant: for when those give it no ticket.
  ticket_request ticket = {};
};

/// Starts to follow a service framework, and passes what it learns to `owner`.
source_actor spawn_source(caf::actor_system& system,
                          const discovery_actor& owner, source_options options);

} // namespace agora::discovery
