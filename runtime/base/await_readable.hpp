// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/eventfd.h>

#include <array>
#include <poll.h>
#include <stop_token>
#include <unistd.h>

namespace agora {

/// Sleeps until `descriptor` is readable, or the thread must stop. A negative
/// descriptor never is.
inline bool await_readable(int descriptor, const std::stop_token& stop) {
  // Without a descriptor for the stop, it is noticed by this timeout.
  constexpr int fallback_ms = 100;
  std::array<pollfd, 2> watched{
    {{descriptor, POLLIN, 0}, {::eventfd(0, EFD_CLOEXEC), POLLIN, 0}}};
  auto stopped = watched[1].fd;
  {
    const std::stop_callback wake{stop, [stopped] {
                                    ::eventfd_write(stopped, 1);
                                  }};
    ::poll(watched.data(), watched.size(), stopped < 0 ? fallback_ms : -1);
  }
  if (stopped >= 0)
    ::close(stopped);
  return watched[0].revents != 0;
}

} // namespace agora
