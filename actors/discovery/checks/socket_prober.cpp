// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/checks/socket_prober.hpp"

#include "runtime/base/digits.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <netdb.h>
#include <poll.h>

namespace agora::discovery {

namespace {

probe_outcome outcome_of_error(int error) {
  switch (error) {
    case ECONNREFUSED:
      return probe_outcome::refused;
    case ECONNRESET:
    case EPIPE:
      return probe_outcome::answered;
    case EHOSTDOWN:
    case EHOSTUNREACH:
    case ENETUNREACH:
    case ETIMEDOUT:
      return probe_outcome::no_connection;
    default:
      return probe_outcome::unknown;
  }
}

/// @returns 0, or the error number.
int begin_connect(const std::string& address, uint16_t port, unique_fd& into) {
  addrinfo hints{};
  addrinfo* to = nullptr;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  if (::getaddrinfo(address.c_str(), std::to_string(port).c_str(), &hints, &to)
      != 0)
    return EINVAL;
  into.reset(
    ::socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  // Otherwise its TIME_WAIT would keep a server from binding the local port.
  const int on = 1;
  ::setsockopt(into.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  auto error
    = ::connect(into.get(), to->ai_addr, to->ai_addrlen) == 0 ? 0 : errno;
  ::freeaddrinfo(to);
  return error == EINPROGRESS ? 0 : error;
}

} // namespace

void socket_prober::start(const probe& wanted, steady_time now) {
  running_probe made{{wanted.id, probe_outcome::no_connection},
                     wanted.timeout,
                     {},
                     wanted.request};
  for (auto port : wanted.ports) {
    connection one{{}, now + wanted.timeout};
    if (auto error = begin_connect(wanted.address, port, one.socket))
      made.best.outcome = std::min(made.best.outcome, outcome_of_error(error));
    else
      made.open.push_back(std::move(one));
  }
  running_.push_back(std::move(made));
}

bool socket_prober::read_answer(running_probe& owner, connection& from,
                                steady_time now) {
  constexpr std::string_view version = "HTTP/1.1 ";
  constexpr size_t head_bytes = version.size() + 3;
  // A server logs an error if its client leaves early, but a page may never
  // end.
  constexpr std::chrono::milliseconds body_timeout{100};
  std::array<char, 65'536> buffer{};
  auto count = ::recv(from.socket.get(), buffer.data(), buffer.size(), 0);
  if (count <= 0)
    return false;
  if (from.head.size() == head_bytes)
    return now < from.deadline;
  from.head.append(buffer.data(), std::min(static_cast<size_t>(count),
                                           head_bytes - from.head.size()));
  if (from.head.size() == head_bytes) {
    from.deadline = now + body_timeout;
    if (from.head.starts_with("HTTP/1."))
      owner.best.status
        = leading_number<uint32_t>(from.head.substr(version.size()));
  }
  return true;
}

void socket_prober::advance(running_probe& owner, connection& one,
                            bool has_event, steady_time now) {
  auto end = [&](probe_outcome outcome) {
    owner.best.outcome = std::min(owner.best.outcome, outcome);
    one.socket.reset();
  };
  if (!has_event) {
    if (now >= one.deadline)
      end(one.is_established ? probe_outcome::hung
                             : probe_outcome::no_connection);
    return;
  }
  // An answer may precede a reset.
  if (one.is_established && !owner.request.empty()) {
    if (!read_answer(owner, one, now))
      end(probe_outcome::answered);
    return;
  }
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(one.socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  if (error != 0)
    return end(outcome_of_error(error));
  if (std::exchange(one.is_established, true))
    return end(probe_outcome::answered);
  // Some servers drop the request of a client that has closed its side.
  if (owner.request.empty())
    ::shutdown(one.socket.get(), SHUT_WR);
  else
    ::send(one.socket.get(), owner.request.data(), owner.request.size(),
           MSG_NOSIGNAL);
  one.deadline = now + owner.timeout;
}

std::vector<probe_result> socket_prober::take_results(steady_time now) {
  std::vector<pollfd> sockets;
  for (const auto& owner : running_)
    for (const auto& one : owner.open)
      sockets.push_back(
        {one.socket.get(),
         static_cast<short>(one.is_established ? POLLIN : POLLOUT), 0});
  if (::poll(sockets.data(), sockets.size(), 0) < 0)
    return {};
  std::vector<probe_result> results;
  auto polled = sockets.begin();
  for (auto& owner : running_) {
    for (auto& one : owner.open)
      advance(owner, one, (polled++)->revents != 0, now);
    std::erase_if(owner.open, [&](const connection& one) {
      return !one.socket || owner.best.outcome == probe_outcome::answered;
    });
    if (owner.open.empty())
      results.push_back(owner.best);
  }
  std::erase_if(running_, [](const running_probe& one) {
    return one.open.empty();
  });
  return results;
}

} // namespace agora::discovery
