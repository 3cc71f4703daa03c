// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/output.hpp"
#include "actors/discovery/udp/udp_forwarder.hpp"

#include <functional>

namespace agora::discovery {

/// Serves the pools' UDP ports, which HAProxy cannot.
class udp_relay {
public:
  /// The addresses on which a route's port listens.
  using host_finder
    = std::function<std::vector<std::string>(const route&, bool is_public)>;

  /// @param sources_file That of a source_filter.
  udp_relay(host_finder hosts_of, std::filesystem::path sources_file);

  /// Applies the changes. It also tries taken ports again.
  void sync(const pool_changes& changes, steady_time now);

  /// Adds a finding for each port that it cannot listen on.
  void report(pool_findings& findings) const;

  /// Where it serves the ports that no app has published.
  const std::vector<node_address>& private_sockets() const {
    return private_sockets_;
  }

private:
  host_finder hosts_of_;
  /// Those with UDP ports.
  pool_changes pools_;
  pool_findings findings_;
  std::vector<node_address> private_sockets_;
  steady_time retry_at_;
  udp_forwarder forwarder_;
};

} // namespace agora::discovery
