// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/resources/ranges.hpp"

#include <filesystem>

namespace agora {

/// The ports that an agent of `agorad local` offers; `index` counts from 0.
/// In a marked work directory, the first ten agents avoid Linux's ephemeral
/// ports, where an outgoing connection can take a task's port.
interval local_agent_ports(const std::filesystem::path& work_dir,
                           uint32_t index);

/// Marks `work_dir`, unless an agent there has offered ephemeral ports. An app
/// with a volume may have reserved those, and the master refuses an agent that
/// lacks a reserved port.
status mark_local_ports(const std::filesystem::path& work_dir);

} // namespace agora
