// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/pinned_token.hpp"
#include "tools/agorad/setup/cluster_access.hpp"

// How a machine gets its keys. The join token is used here only, so it reaches
// no settings file and no node's log.

namespace agora::setup {

/// What a machine has been given, before it is written.
struct enrollment {
  tls_material agent;
  /// Only for a server that joins.
  std::string cluster_key = {};
};

/// Reads a join token, and checks what needs no master.
result<pinned_token> read_join_token(const std::string& given, bool is_server);

/// Asks the masters whether they accept the token.
status check_join_token(caf::actor_system& system, const machine& own,
                        const pinned_token& token);

/// Exchanges the token for keys. It writes nothing.
/// @param is_new No earlier run can have made this machine a member.
result<enrollment> enroll(caf::actor_system& system, const machine& own,
                          const pinned_token& token, bool is_new);

/// Asks for the agent's certificate, and compares the clocks by its date.
/// @param joiner Has an agent's join token.
result<enrollment> enroll_agent(const cluster_access& joiner,
                                const machine& own);

/// The agent's certificate comes last, and so proves that all is there.
status store_enrollment(const machine& own, const enrollment& given);

/// Gives the first server its cluster key, and the administrator's token.
status store_first_key(const machine& own, const cluster_key& key);

/// Whether `token` is of the cluster that this machine has joined.
bool is_of_own_cluster(const machine& own, const pinned_token& token);

} // namespace agora::setup
