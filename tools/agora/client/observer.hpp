// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/output/console.hpp"

namespace agora {

/// A client for commands that only look at what the log tells: if no master
/// leads, it shows what one of them knows, and standard error says how old that
/// is.
cluster_client observer(const tool_settings& settings);

/// The exit code of such a command when it has printed: who asked for the state
/// of the cluster and got one that may be old must not take it for the present
/// one, programs least of all.
tool_exit observed(const cluster_client& cluster, tool_exit printed);

} // namespace agora
