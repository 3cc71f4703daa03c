// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/address.hpp"
#include "runtime/process/unique_fd.hpp"

// Lets a client that reaches only one port of a cluster talk to all its nodes.
// For each connection it asks a master's HTTP API to relay, and then speaks
// through that as it would directly, with its own TLS. The choice holds for the
// whole process. All functions are thread-safe.

namespace agora::relay {

/// The route, before "leader", "master" or HOST:PORT, and the protocol of its
/// Upgrade.
inline constexpr const char* route = "/agora/v1/relay/";
inline constexpr const char* protocol = "agora";

/// As parse_addresses, but also takes https://HOST[:PORT]. The host of such an
/// address keeps its scheme.
result<std::vector<node_address>> parse_masters(std::string_view text);

/// Sets the masters that the user has named. If the first is a URL, all later
/// connections go through it.
void choose(const std::vector<node_address>& masters);

/// For a chosen master that has answered in HTTP, as port 5050 does.
/// @returns whether connections go through it from now on, and did not before.
bool adopt(const node_address& master);

/// Whether connections go through `address`. Dialing it reaches any master.
bool is_server(const node_address& address);

/// http://HOST:PORT for requests to the server itself, by connect_to_server;
/// empty if there is none.
std::string inner_url();

/// For http_client_options::connect. It adds the TLS, and verifies the server.
result<unique_fd> connect_to_server(const std::string& ignored);

/// Asks the server for its cluster's CAs, in PEM format.
/// @param verifies Whether it needs a certificate that this machine trusts.
result<std::string> read_ca(bool verifies);

} // namespace agora::relay
