// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/compose/project_sender.hpp"

namespace agora::compose {

/// Where the published ports of a release answer, as {id, hosts, port}. It
/// warns if there is no balancer.
json_array published_ports(const project_sender& project,
                           const Outcome& outcome);

/// A line for each of them.
std::string ports_view(const json_array& ports, bool has_waited);

} // namespace agora::compose
