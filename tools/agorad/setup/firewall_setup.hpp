// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agorad/setup/setup_request.hpp"

namespace agora::setup {

/// Gives a new agent `task-ports = cluster`, and says so, unless the operator
/// has chosen. A first `init` does that on a public address, and `join` follows
/// its cluster, since an older one may have balancers outside.
status restrict_task_ports(setup_request& request, bool cluster_does);

/// Says if tasks' ports stay open, and which commands the machine's own
/// firewall needs.
void advise_on_firewall(const machine& own);

} // namespace agora::setup
