// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/unique_fd.hpp"

#include <sys/socket.h>

#include <array>
#include <cstring>

namespace agora::shim {

/// One descriptor on a Unix socket. Shared with agora-shim.
class descriptor_message {
public:
  static bool send(int socket, int fd) {
    descriptor_message message;
    auto* control = CMSG_FIRSTHDR(&message.header_);
    control->cmsg_level = SOL_SOCKET;
    control->cmsg_type = SCM_RIGHTS;
    control->cmsg_len = CMSG_LEN(sizeof(fd));
    std::memcpy(CMSG_DATA(control), &fd, sizeof(fd));
    return ::sendmsg(socket, &message.header_, MSG_NOSIGNAL) == 1;
  }

  /// Empty if no descriptor waits.
  static unique_fd receive(int socket) {
    descriptor_message message;
    int fd = -1;
    if (::recvmsg(socket, &message.header_, MSG_CMSG_CLOEXEC) == 1)
      if (auto* control = CMSG_FIRSTHDR(&message.header_))
        std::memcpy(&fd, CMSG_DATA(control), sizeof(fd));
    return unique_fd{fd};
  }

private:
  descriptor_message() {
    header_.msg_iov = &data_;
    header_.msg_iovlen = 1;
    header_.msg_control = control_.data();
    header_.msg_controllen = control_.size();
  }

  char byte_ = 0;
  iovec data_{&byte_, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control_{};
  msghdr header_{};
};

} // namespace agora::shim
