// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/network/address_plan.hpp"

#include <filesystem>
#include <functional>
#include <string>

// What the agent does inside a task's network namespace, which is mounted on
// the file `space`. These calls block.

namespace agora::network {

/// Runs `work` on a thread in the namespace. Does nothing if that is gone.
void run_within(const std::filesystem::path& space,
                const std::function<void()>& work);

/// Whether a client from outside has a TCP connection to one of its ports.
bool has_inbound_connection(const std::filesystem::path& space);

/// The same for the lines of its /proc/net/tcp and tcp6.
bool lists_inbound_connection(const std::string& sockets);

/// Why a TCP connection fails; empty if it is accepted.
std::string try_connection(const std::filesystem::path& space, ipv4 address,
                           uint16_t port);

} // namespace agora::network
