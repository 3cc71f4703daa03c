// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <libmnl/libmnl.h>

#include <functional>
#include <memory>
#include <vector>

namespace agora::network {

/// A netlink socket in the network namespace of the thread that has made it.
/// The kernel answers within the call that asks, so nothing waits for a reply.
class netlink_socket {
public:
  using answer_handler = std::function<void(const nlmsghdr&)>;

  /// If it cannot be opened, each request fails.
  /// @param groups The notifications that `take_notifications` looks for.
  explicit netlink_socket(int bus, unsigned groups = 0);

  /// Begins a request. Add its attributes with libmnl, and then `send` it.
  template <class Header>
  nlmsghdr* begin(int type, int flags, const Header& header) {
    auto* request = begin(type, flags);
    *static_cast<Header*>(mnl_nlmsg_put_extra_header(request, sizeof header))
      = header;
    return request;
  }

  /// @returns an errno, or 0.
  int send(answer_handler on_answer = {});

  /// Discards the notifications since the last call. True if there were any,
  /// or if that is not known.
  bool take_notifications();

private:
  nlmsghdr* begin(int type, int flags);

  std::unique_ptr<mnl_socket, int (*)(mnl_socket*)> socket_;
  int open_error_ = 0;
  uint32_t sequence_ = 0;
  /// Holds the request, and then the answers.
  std::vector<char> buffer_;
};

} // namespace agora::network
