// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/messaging/first_exchange.hpp"

#include "runtime/contract/codes.hpp"
#include "runtime/messaging/wire_format.hpp"

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <poll.h>

namespace agora {

result<bool> first_exchange::shake_hands() {
  std::string arrived;
  for (auto is_first = true;; is_first = false) {
    std::string_view wire = arrived;
    std::string reply;
    auto is_done = connection_.tls->handshake(wire, reply);
    send_bytes(reply);
    if (!is_done)
      return failure(errc::unauthenticated, std::string{"is not trusted, or "}
                                              + codes::foreign_cluster_mark
                                              + ": "
                                              + text_of(is_done.error()));
    if (*is_done)
      return true;
    auto more = receive_bytes(SIZE_MAX);
    if (!more)
      return more.error();
    if (is_first && more->front() == greeting().front())
      return false;
    arrived = std::move(*more);
  }
}

status first_exchange::send(std::string_view plain) const {
  std::string wire;
  auto bad = connection_.tls ? connection_.tls->encode(plain, wire) : status{};
  send_bytes(connection_.tls ? wire : plain);
  return bad ? failure(code_of(bad), text_of(bad)) : bad;
}

status first_exchange::receive(std::string& plain, size_t most) const {
  auto more = receive_bytes(connection_.tls ? SIZE_MAX : most);
  if (!more)
    return more.error();
  if (!connection_.tls)
    plain += *more;
  else if (auto bad = connection_.tls->decode(*more, plain))
    return failure(code_of(bad), text_of(bad));
  return {};
}

/// A new connection has room for so little; the next read shows a failure.
void first_exchange::send_bytes(std::string_view bytes) const {
  ::send(connection_.socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
}

result<std::string> first_exchange::receive_bytes(size_t most) const {
  using namespace std::chrono;
  std::array<char, 8192> buffer{};
  for (pollfd wait{connection_.socket.get(), POLLIN, 0};;) {
    auto left = ceil<milliseconds>(deadline_ - steady_clock::now()).count();
    if (left <= 0 || ::poll(&wait, 1, static_cast<int>(left)) == 0)
      return failure(
        errc::timeout,
        "accepts connections, but does not answer as a node of Agora");
    auto size
      = ::recv(wait.fd, buffer.data(), std::min(most, buffer.size()), 0);
    if (size > 0)
      return std::string{buffer.data(), static_cast<size_t>(size)};
    if (size == 0 || (errno != EAGAIN && errno != EINTR))
      return failure(
        errc::unreachable,
        "accepts connections and closes them; is it a node of Agora?");
  }
}

} // namespace agora
