// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/access_guard.hpp"

#include "agora/session/common.pb.h"

#include <optional>

namespace agora {

/// What TLS has established of a connection. Empty without security.
struct connection_security {
  std::unique_ptr<transport> below = nullptr;

  // On the side that was dialed.
  guard_ptr guard = {};
  peer_credential shown = {};
  /// Why the peer's certificate is refused, or without a guard its user.
  status refusal = {};

  // On the side that has dialed; set if there is TLS.
  std::optional<session::Principal::Level> peer = {};
  std::string token = {};
};

/// Gives an outgoing request its token, unless it is an executor's, which has
/// one.
/// @returns errc::unauthenticated if the node is not of the kind that was
/// meant.
status prepare_request(const connection_security& security,
                       session::OpenSession& request);

/// Authenticates an incoming request, and checks that its credential fits the
/// kind of session that it claims. Refusals are audited.
/// @pre The connection has a guard.
void admit_session(const connection_security& security,
                   const peer_credential& shown, session::PeerKind kind,
                   access_guard::verdict_handler done);

} // namespace agora
