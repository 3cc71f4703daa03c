// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <sys/types.h>

#include <compare>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Who holds which port in this network namespace. The functions block, and need
// no privileges.

namespace agora {

struct transport_port {
  uint16_t number = 0;
  bool is_udp = false;

  // NOLINTNEXTLINE(modernize-use-nullptr): clang-tidy 14 misreads this.
  auto operator<=>(const transport_port&) const = default;
};

/// "31000/tcp".
std::string to_string(const transport_port& port);

struct host_socket {
  transport_port port;
  /// Its local address, numeric. An IPv4-mapped one has the form of IPv4.
  std::string address;
  uint64_t inode = 0;
  uint32_t uid = 0;
};

/// Whether a server could bind the port on all addresses. Much cheaper than
/// `list_sockets`, but also false for some connections in TIME_WAIT.
bool can_bind(const transport_port& port);

enum class socket_selection : uint8_t {
  /// TCP listeners, and UDP sockets without a peer.
  servers,
  /// Connections too, which takes longer.
  all,
};

/// The sockets on these local ports that some process has open, by
/// sock_diag(7).
/// @returns errc::io_failed.
result<std::vector<host_socket>>
list_sockets(const std::set<transport_port>& ports, socket_selection which);

/// The servers on all ports, as far as they can be listed.
std::vector<host_socket> list_servers();

// /proc/net/tcp would tell these two as well, but each read of it walks the
// whole machine's table of connections, which takes milliseconds.

result<std::vector<host_socket>> list_tcp_listeners();

/// Whether a client from another address is connected to a TCP listener.
result<bool> has_tcp_clients();

/// Those of `inodes` that neither these processes nor their descendants have
/// open. Unset if one of them cannot be inspected.
std::optional<std::set<uint64_t>> sockets_outside(std::vector<pid_t> processes,
                                                  std::set<uint64_t> inodes);

} // namespace agora
