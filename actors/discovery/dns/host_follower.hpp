// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/dns/name_table.hpp"
#include "actors/discovery/scheduler_urls.hpp"
#include "runtime/base/result.hpp"
#include "runtime/workers/owned_actor.hpp"

#include <stop_token>

namespace agora::discovery {

/// Reads /agora/hosts of the scheduler at `url`. Blocks.
result<std::string> fetch_hosts(const std::string& url,
                                const std::stop_token& stop);

/// The functions run as jobs, which may outlive the follower, so they own all
/// that they use.
struct host_follower_options {
  scheduler_urls_ptr urls;
  std::function<bool(const std::string& tenant)> is_served;
  std::function<void(host_kind, const host_records&)> put;
  std::function<decltype(fetch_hosts)> fetch = fetch_hosts;
};

/// The actor "dns hosts" polls a service framework's /agora/hosts, and makes
/// the records of Mesos-DNS for masters, agents and frameworks. While no
/// scheduler answers, the last records stay.
owned_actor spawn_host_follower(caf::actor_system& system,
                                host_follower_options options);

} // namespace agora::discovery
