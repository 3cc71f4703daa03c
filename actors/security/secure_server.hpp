// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/node_security.hpp"

namespace agora {

/// Blocks, as master_link::await does.
result<session::IssuedCertificate>
ask_for_certificate(const master_link& masters,
                    session::IssueCertificate wanted);

/// A scheduler or a balancer, which has a token and serves HTTP. It is secure
/// if the process has credentials and there are masters; otherwise the result
/// is null. It may wait for a master.
/// @param host Where clients reach it.
/// @param knows_projects It limits a project's token to its group. Otherwise
///        the masters refuse such a token.
result<security_ptr> secure_server(const server_flags& flags,
                                   const std::string& host,
                                   const std::vector<node_address>& masters,
                                   caf::actor_system& system,
                                   bool knows_projects = false);

/// Reads --ca-file and --token-file, or the environment, for this process.
status use_client_credentials(const server_flags& flags);

} // namespace agora
