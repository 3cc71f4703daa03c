// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/node/command_line.hpp"
#include "tools/agora/output/console.hpp"

#include "agora/doctor/snapshot.pb.h"

namespace agora::doctor {

void add_runtime_command(command& line, const tool_settings& tool);

/// Names the stuck actors of nodes that are silent in `seen`. The others have
/// named theirs in their reports.
void examine_silent_nodes(const tool_settings& tool, const Snapshot& seen,
                          Diagnosis& out);

} // namespace agora::doctor
