// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>

namespace agora {

struct socket_owner {
  uid_t uid = 0;
  uint64_t inode = 0;
};

/// Who has made the other end of the TCP connection `socket`, by sock_diag(7),
/// or by /proc on a kernel without that. Unset if that end is not in this
/// network namespace, or if no process has it open any more.
std::optional<socket_owner> owner_of_peer(int socket);

} // namespace agora
