// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/network/kernel/netlink_socket.hpp"

#include <linux/rtnetlink.h>

#include <optional>

namespace agora::network {

/// Tells whether the machine's routes are worth reading again. There is one
/// for each peer, so reading them on a timer would keep an idle agent busy.
class route_watch {
public:
  /// Since the last call. The first call returns true.
  bool may_have_changed() {
    if (kernel_)
      return kernel_->take_notifications();
    // The routes that go with a link or an address get no notification.
    kernel_.emplace(NETLINK_ROUTE,
                    RTMGRP_IPV4_ROUTE | RTMGRP_IPV4_IFADDR | RTMGRP_LINK);
    return true;
  }

private:
  std::optional<netlink_socket> kernel_;
};

} // namespace agora::network
