// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/tls.hpp"

// A client shows its token to the server that relays for it, so that server
// must be a master, or have a certificate for the name that the user has given.

namespace agora {

/// Before the handshake, which then succeeds with any certificate.
void ask_for_host(tls_transport& client, const std::string& host);

/// After it. Accepts a master of the client's cluster under any name, as behind
/// `ssh -L`; and a certificate for `host` from a CA of this machine, or from
/// the cluster's CA as balancers have them.
/// @returns errc::unauthenticated.
status check_relay_certificate(tls_transport& client, const std::string& host);

} // namespace agora
