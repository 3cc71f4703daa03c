// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/address.hpp"

#include <filesystem>

// The masters that the cluster has last named to this process. Masters are
// added and removed while a node runs, but only some of its sessions hear of
// that. They note it here, and every session looks here before it dials.
//
// `given` is always the list that the caller was configured with. It identifies
// the cluster, so a session to any other list of nodes is not affected. All
// functions are thread-safe.

namespace agora {

/// In the work directories of agents and discovery: one HOST:PORT a line.
inline constexpr auto seen_masters_file = "masters-seen";

/// Begins to keep track of the masters, in place of any earlier call.
/// @param file If set, it keeps them across restarts. FILE.for has `given`, and
///        both are dropped if that differs: the operator has then pointed the
///        node elsewhere, and the old masters must not lead it back.
void track_masters(std::vector<node_address> given,
                   std::filesystem::path file = {});

/// The `given` of track_masters; empty if it was not called.
std::vector<node_address> tracked_masters();

/// Replaces the seen masters, unless `named` has no address. It writes the file
/// only after a change, and logs a failure.
void note_masters(const std::vector<node_address>& given,
                  const std::vector<std::string>& named);

/// `given`, followed by the seen masters that it lacks.
std::vector<node_address> with_seen_masters(std::vector<node_address> given);

} // namespace agora
