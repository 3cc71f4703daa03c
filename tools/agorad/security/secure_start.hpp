// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/secure_server.hpp"
#include "tools/agorad/cluster_node.hpp"

namespace agora {

// How each kind of node gets its keys. All may wait for a master, and set the
// credentials of the process. Without security, they return null.

/// Creates the cluster key, or gets it by a join token, unless it is there.
/// Writes ca.pem and, with a new key, admin.token into the work directory.
/// @param masters This one first.
result<security_ptr> secure_master(const cluster_node_settings& settings,
                                   const std::filesystem::path& work_dir,
                                   const std::vector<node_address>& masters,
                                   uint32_t number, bool bootstraps,
                                   caf::actor_system& system);

result<security_ptr> secure_agent(const cluster_node_settings& settings,
                                  const std::filesystem::path& work_dir,
                                  const std::vector<node_address>& masters,
                                  caf::actor_system& system);

} // namespace agora
