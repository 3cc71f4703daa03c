// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/client_credentials.hpp"

namespace agora {

/// A join token or an invitation: it names the masters and pins their CA, so
/// that its holder needs nothing else to reach the cluster.
struct pinned_token {
  /// Unchecked: only masters can verify them.
  session::Principal claims;
  credentials_ptr credentials;
};

/// @param given The token, file://PATH of it, or - for standard input.
/// @returns errc::invalid_config, whose text never has the token.
result<pinned_token> read_pinned_token(const std::string& given);

/// Why the first request with `token` has failed, with the remedy.
status explain_refusal(const pinned_token& token, const status& refusal);

} // namespace agora
