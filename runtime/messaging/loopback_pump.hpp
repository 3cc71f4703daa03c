// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/node_dialer.hpp"
#include "runtime/process/unique_fd.hpp"

namespace agora {

/// A plain, non-blocking socket for the inside of a connection. A thread serves
/// it until both directions have ended.
/// @param unread What has been decoded already.
result<unique_fd> as_socket(dialed_connection connection, std::string unread);

} // namespace agora
