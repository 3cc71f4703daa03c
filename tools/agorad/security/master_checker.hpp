// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/access_guard.hpp"

namespace agora {

using identify_function
  = std::function<result<session::TokenInfo>(const peer_credential&)>;

/// Checks credentials by a master's own state. A standby asks the leader about
/// a token that may be newer than that state, since a script can use a token
/// before the standby has applied it.
credential_checker master_checker(identify_function identify,
                                  credential_checker leader);

} // namespace agora
