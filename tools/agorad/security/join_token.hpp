// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/node_security.hpp"
#include "tools/agorad/security/security_flags.hpp"

namespace agora {

/// The token of --join, with TLS that trusts only the CA that the token pins.
/// @returns errc::invalid_config unless it is a token of this level.
result<credentials_ptr> join_credentials(const security_flags& flags,
                                         session::Principal::Level level);

/// Renews an agent's certificate by `renew`. If that fails, as after a missed
/// key rotation, it joins again under its old name, with a --join that is new.
///
/// A token is spent once the agent has had a certificate beside it. Otherwise,
/// one that stays in a config file would keep a retired CA trusted.
/// @param has_joined The agent has just used the token.
certificate_keeper::issuer
rejoining_issuer(certificate_keeper::issuer renew, const security_flags& flags,
                 const std::filesystem::path& directory, bool has_joined,
                 const std::vector<node_address>& masters,
                 caf::actor_system& system);

} // namespace agora
