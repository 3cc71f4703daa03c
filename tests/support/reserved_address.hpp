// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/check.hpp"
#include "runtime/messaging/tcp_socket.hpp"

#include <string>
#include <utility>

namespace agora {

/// An address on loopback for a process of a test: no test that runs beside it
/// is given the port while that process is down.
class reserved_address {
public:
  reserved_address() {
    auto reserved = tcp_reserve(host, 0);
    AGORA_CHECK(reserved);
    reservation_ = std::move(*reserved);
  }

  /// HOST:PORT.
  std::string text() const {
    return to_string(node_address{host, reservation_.port});
  }

private:
  static constexpr const char* host = "127.0.0.1";

  bound_socket reservation_;
};

} // namespace agora
