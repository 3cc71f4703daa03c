// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/transfer/transfer_host.hpp"

#include <caf/fwd.hpp>

#include <filesystem>

namespace agora {

class node_network;

/// The transfer_host of a real machine, which owns the actor that runs its
/// jobs. Other agents reach it at `port`.
/// @param network Null in a test without other agents.
std::shared_ptr<transfer_host>
make_rsync_host(caf::actor_system& system, node_network* network,
                const std::filesystem::path& work_dir, uint16_t port);

} // namespace agora
