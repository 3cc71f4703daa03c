// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/network/node_layout.hpp"

#include <filesystem>
#include <set>

// The devices and routes that join this machine to its peers. They outlive the
// agent, and so do the connections through them.

namespace agora::network {

/// Makes what is missing, and removes the routes to former peers.
/// @param key_file Has WireGuard's private key.
status set_up_tunnel(const node_layout& layout,
                     const std::vector<peer_node>& peers,
                     const std::filesystem::path& key_file);

/// Changes the entries of only those peers that differ.
/// @param before Those of the last call, which had this layout and succeeded.
status change_peers(const node_layout& layout,
                    const std::vector<peer_node>& before,
                    const std::vector<peer_node>& peers,
                    const std::filesystem::path& key_file);

/// Starts no process. A device that is down or deleted has lost its routes.
bool has_tunnel_routes(const node_layout& layout,
                       const std::vector<peer_node>& peers);

/// Whether a packet with the diverted_bit is routed into WireGuard. A network
/// manager that restarts removes the rule for that. Starts no process.
bool has_diversion(const node_layout& layout, const peer_node& peer);

/// The public keys of the peers that have answered WireGuard's handshake.
std::set<std::string> list_handshakes(const node_layout& layout);

/// Leaves that of another agent alone.
void remove_tunnel(const subnet& own);

} // namespace agora::network
