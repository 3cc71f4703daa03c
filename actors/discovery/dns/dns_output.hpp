// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/output.hpp"
#include "actors/discovery/scheduler_urls.hpp"
#include "runtime/messaging/address.hpp"

#include <caf/fwd.hpp>

#include <filesystem>

namespace agora::discovery {

struct dns_options {
  std::string domain = "mesos";
  /// A drain waits until the last answer that named its instance is this old.
  std::chrono::milliseconds ttl{5'000};
  /// Roles with commas between them. If there are any, other tenants have no
  /// names here.
  std::string tenants = {};
  /// That of a source_filter.
  std::filesystem::path sources_file = {};
};

/// Serves the catalog over DNS until it is destroyed.
/// @param schedulers The URLs that are asked for masters, agents and
/// frameworks. May be null.
/// @returns the errors of tcp_listen and dns_server::start.
result<std::unique_ptr<output>> make_dns_output(caf::actor_system& system,
                                                const node_address& listen,
                                                const dns_options& options,
                                                scheduler_urls_ptr schedulers);

} // namespace agora::discovery
