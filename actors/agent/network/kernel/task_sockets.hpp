// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/network/kernel/tracked_flows.hpp"

#include <filesystem>
#include <string>

// What the agent does inside a task's network namespace, which is mounted on
// the file `space`. These calls block.

namespace agora::network {

/// Whether a client from outside has a TCP connection to one of its ports. True
/// if that cannot be told.
bool has_inbound_connection(const std::filesystem::path& space);

/// Aborts the task's TCP sockets of these flows. A client that only waits for
/// an answer would not notice that its flow is gone.
void abort_connections(const std::filesystem::path& space,
                       const std::vector<tracked_flow>& flows);

/// Why a TCP connection fails; empty if it is accepted.
std::string try_connection(const std::filesystem::path& space, ipv4 address,
                           uint16_t port);

} // namespace agora::network
