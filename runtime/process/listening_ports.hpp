// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <vector>

namespace agora {

struct tcp_listener {
  uint16_t port = 0;
  bool is_loopback = false;
  uint64_t inode = 0;
};

/// All listeners in the network of `task`, if that is not the caller's.
/// Otherwise those of `ancestor` and its descendants. It blocks, and opens no
/// connection, which a server might log or count as an attack.
/// @returns nothing if the processes cannot be inspected.
std::optional<std::vector<tcp_listener>> listeners_of(pid_t task,
                                                      pid_t ancestor);

} // namespace agora
