// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/checks/socket_prober.hpp"

#include <sys/socket.h>

#include <algorithm>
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
  running_probe made{
    {wanted.id, probe_outcome::no_connection}, wanted.timeout, {}};
  for (auto port : wanted.ports) {
    connection one{{}, now + wanted.timeout};
    if (auto error = begin_connect(wanted.address, port, one.socket))
      made.best.outcome = std::min(made.best.outcome, outcome_of_error(error));
    else
      made.open.push_back(std::move(one));
  }
  running_.push_back(std::move(made));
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
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(one.socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  if (error != 0)
    return end(outcome_of_error(error));
  if (std::exchange(one.is_established, true))
    return end(probe_outcome::answered);
  ::shutdown(one.socket.get(), SHUT_WR);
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
