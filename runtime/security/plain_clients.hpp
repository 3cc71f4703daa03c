// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <functional>

// A port without security knows no principal, so it can only serve or refuse a
// whole connection.

namespace agora {

/// Gets an accepted socket, on any thread. Its error is told to the client, and
/// must need no escaping in JSON.
using plain_client_check = std::function<status(int socket)>;

/// For all such ports of this process. Call it before any of them listens.
void set_plain_client_check(plain_client_check check);

/// Passes every connection if no check is set.
status check_plain_client(int socket);

} // namespace agora
