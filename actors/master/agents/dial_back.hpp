// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/address.hpp"
#include "runtime/security/authorization.hpp"

namespace agora {

class cluster_state;

/// Where the leader dials for `agorad join`: only at the address with which the
/// caller's own agent is attached, so that no request can aim it elsewhere.
/// @param expected HOST:PORT, or empty for any. It keeps an attachment from
///        before a change of the address from passing for the new one.
/// @returns errc::conflict if no such agent is attached.
result<node_address> dial_back_target(const cluster_state& state,
                                      const principal_ptr& who,
                                      const std::string& expected);

} // namespace agora
