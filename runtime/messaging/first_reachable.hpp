// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/tcp_socket.hpp"

namespace agora {

/// The numeric addresses of a host, in the resolver's order; none if it fails.
std::vector<std::string> numeric_hosts_of(const std::string& host);

struct reached_host {
  owned_socket socket;
  std::string host;
};

/// Dials the next host whenever the earlier ones have been silent for a moment,
/// and takes the first that accepts (RFC 8305). tcp_connect would give a dead
/// machine its whole share of the time.
/// @returns errc::unreachable or errc::timeout, of the last to fail.
result<reached_host> connect_to_first(const std::vector<std::string>& hosts,
                                      uint16_t port,
                                      std::chrono::milliseconds timeout);

} // namespace agora
