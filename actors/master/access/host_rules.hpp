// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_state.hpp"

#include <string>
#include <vector>

namespace agora {

/// The hosts of `wanted` that the certificate of an agent, or of a tenant's
/// scheduler, may have; at least the client's address. The rest are omitted and
/// not refused, since a failed renewal would in the end lock the agent out.
/// @param patterns Each NAME or *.DOMAIN. Empty: any but a master's.
/// @param issuer The name in this master's certificate.
std::vector<std::string>
permitted_hosts(const session::Principal& who, std::vector<std::string> wanted,
                const access_table& access,
                const std::vector<std::string>& patterns,
                const std::string& issuer = {});

/// Omits the hosts by which clients and balancers know the masters. Not even
/// an operator's scheduler gets those.
/// @param cluster_name Empty for none.
std::vector<std::string>
without_reserved_hosts(const session::Principal& who,
                       std::vector<std::string> wanted,
                       const std::string& cluster_name);

/// Omits the hosts of the masters' machines, but those of the client's own
/// agent and loopback. The client's address proves nothing there: a relayed
/// connection has that of the relaying master.
/// @param agent_host That of a managed scheduler; empty for another client.
std::vector<std::string> without_relay_hosts(std::vector<std::string> wanted,
                                             const access_table& access,
                                             const std::string& agent_host);

/// The task of a managed scheduler; null for another principal.
const task_record* scheduler_task_of(const session::Principal& who,
                                     const cluster_state& state);

} // namespace agora
