// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/network/address_plan.hpp"

#include <netinet/in.h>
#include <sys/socket.h>

namespace agora::network {

/// An IPv4 address and port, as the calls on sockets take them.
class socket_address {
public:
  socket_address(ipv4 address, uint16_t port)
    : raw_{AF_INET, htons(port), {htonl(address)}, {}} {
    // nop
  }

  const sockaddr* get() const {
    return reinterpret_cast<const sockaddr*>(&raw_);
  }

  socklen_t size() const {
    return sizeof raw_;
  }

private:
  sockaddr_in raw_;
};

/// @pre Its family is AF_INET.
inline ipv4 address_in(const sockaddr* address) {
  return ntohl(reinterpret_cast<const sockaddr_in*>(address)->sin_addr.s_addr);
}

} // namespace agora::network
