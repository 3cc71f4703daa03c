// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/messaging/loopback_pump.hpp"

#include "runtime/messaging/raw_stream.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <csignal>
#include <cstring>
#include <poll.h>
#include <thread>

namespace agora {

namespace {

constexpr std::chrono::seconds loopback_timeout{3};

/// Not socketpair(): libcurl 7.88 calls connect() on a connected socket, and
/// that succeeds only after a non-blocking connect() by TCP.
result<std::pair<unique_fd, unique_fd>> make_loopback_pair() {
  auto listener = tcp_listen("127.0.0.1", 0);
  auto near = listener
                ? tcp_connect({"127.0.0.1", listener->port}, loopback_timeout)
                : listener.error();
  if (!near)
    return near.error();
  pollfd arrival{listener->socket.get(), POLLIN, 0};
  ::poll(&arrival, 1, std::chrono::milliseconds{loopback_timeout}.count());
  std::array<sockaddr_in, 2> ends{};
  socklen_t size = sizeof(sockaddr_in);
  ::getsockname(near->get(), reinterpret_cast<sockaddr*>(ends.data()), &size);
  unique_fd far{::accept4(arrival.fd, reinterpret_cast<sockaddr*>(&ends[1]),
                          &size, SOCK_CLOEXEC | SOCK_NONBLOCK)};
  // Another user's process may have dialed that port first.
  if (!far || std::memcmp(ends.data(), &ends[1], sizeof(sockaddr_in)) != 0)
    return fail(errc::unreachable, "cannot make a connection on loopback");
  const int on = 1;
  ::setsockopt(far.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return std::pair{unique_fd{near->take()}, std::move(far)};
}

} // namespace

result<unique_fd> as_socket(dialed_connection connection, std::string unread) {
  auto ends = make_loopback_pair();
  if (!ends)
    return ends.error();
  raw_stream stream{std::move(connection.socket), std::move(connection.tls),
                    [](size_t) {
                      return status{};
                    },
                    std::move(unread)};
  auto serve
    = [far = std::move(ends->second), own = std::move(stream)]() mutable {
        // Signals are for the program's own threads.
        sigset_t all;
        sigfillset(&all);
        pthread_sigmask(SIG_SETMASK, &all, nullptr);
        static_cast<void>(own.relay(far.get(), far.get()));
      };
  try {
    std::thread{std::move(serve)}.detach();
  } catch (const std::system_error& why) {
    return fail(errc::unreachable, std::string{"no thread: "} + why.what());
  }
  return std::move(ends->first);
}

} // namespace agora
