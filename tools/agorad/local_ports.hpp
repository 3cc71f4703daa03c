// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/resources/ranges.hpp"

#include <filesystem>

namespace agora {

/// How many agents of `agorad local` get ports that are not ephemeral.
inline constexpr uint32_t local_port_ranges = 10;

/// The ports that an agent of `agorad local` offers; `index` counts from 0.
/// In a marked work directory, the first ten agents avoid Linux's ephemeral
/// ports, where an outgoing connection can take a task's port.
interval local_agent_ports(const std::filesystem::path& work_dir,
                           uint32_t index);

/// Marks `work_dir`, unless an agent with ephemeral ports has volumes there.
/// Their app may have reserved such a port, and the master refuses an agent
/// that lacks a reserved port.
status mark_local_ports(const std::filesystem::path& work_dir);

} // namespace agora
