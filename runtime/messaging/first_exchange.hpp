// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/node_dialer.hpp"

namespace agora {

/// The first, small messages on a new connection. Its calls block until one
/// common deadline, and their errors name the peer.
class first_exchange {
public:
  first_exchange(dialed_connection& connection, const node_address& to,
                 std::chrono::milliseconds timeout)
    : connection_(connection),
      to_(to),
      deadline_(std::chrono::steady_clock::now() + timeout) {
    // nop
  }

  /// Runs the handshake of the connection's `tls`.
  /// @returns false if the peer has greeted in plaintext, as a node does.
  result<bool> shake_hands();

  /// Sends through the connection's `tls`, if it has one.
  status send(std::string_view plain) const;

  /// Appends to `plain`; without TLS, at most so many bytes.
  status receive(std::string& plain, size_t most = SIZE_MAX) const;

  status failure(errc code, const std::string& what) const {
    return fail(code, to_string(to_) + " " + what);
  }

private:
  void send_bytes(std::string_view bytes) const;
  result<std::string> receive_bytes(size_t most) const;

  dialed_connection& connection_;
  const node_address& to_;
  std::chrono::steady_clock::time_point deadline_;
};

} // namespace agora
