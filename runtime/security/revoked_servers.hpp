// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <set>
#include <string>

struct ssl_st;

// The revoked certificates that this process has heard of from a master.
// Thread-safe.

namespace agora {

/// @param names Their CNs. They replace the earlier ones.
void set_revoked_servers(std::set<std::string> names);

/// @returns errc::unauthenticated if the peer has shown one of them, or the
///          certificate of an app.
status check_not_revoked(const ssl_st* connection);

} // namespace agora
