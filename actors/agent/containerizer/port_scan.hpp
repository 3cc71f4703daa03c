// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent_messages.hpp"
#include "runtime/process/host_sockets.hpp"

namespace agora {

/// One container's part in a scan of the host's sockets.
struct port_claim {
  container_id container;
  std::set<transport_port> ports;
  /// The processes whose descendants may hold the ports.
  std::vector<pid_t> shims;
  /// Inodes known to be theirs, which spares a walk through /proc. The scan
  /// updates them.
  std::set<uint64_t> own_sockets;
  /// Set by the scan: a socket of another process.
  std::optional<host_socket> foreign = {};
};

/// Finds foreign sockets that would get a container's requests or its health
/// checks: those on all addresses, on `ip` or on loopback. A socket whose owner
/// cannot be told is not foreign. Blocks.
/// @returns errc::io_failed.
result<std::vector<port_claim>> scan_ports(std::vector<port_claim> claims,
                                           const std::string& ip,
                                           socket_selection which);

} // namespace agora
