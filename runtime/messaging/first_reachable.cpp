// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/messaging/first_reachable.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <mutex>
#include <netdb.h>
#include <thread>

namespace agora {

std::vector<std::string> numeric_hosts_of(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  std::vector<std::string> all;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0)
    return all;
  for (const auto* one = found; one != nullptr; one = one->ai_next)
    if (std::array<char, NI_MAXHOST> text{};
        ::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(),
                      nullptr, 0, NI_NUMERICHOST)
        == 0)
      all.emplace_back(text.data());
  ::freeaddrinfo(found);
  return all;
}

result<reached_host> connect_to_first(const std::vector<std::string>& hosts,
                                      uint16_t port,
                                      std::chrono::milliseconds timeout) {
  constexpr std::chrono::milliseconds head_start{250};

  // The attempts that lose outlive this call.
  struct race {
    std::mutex mutex;
    std::condition_variable changed;
    size_t running = 0;
    result<reached_host> outcome = fail(errc::unreachable, "it has no address");
  };

  auto shared = std::make_shared<race>();
  auto attempt = [shared, port, timeout](const std::string& host) {
    auto socket = tcp_connect({host, port}, timeout);
    const std::lock_guard guard{shared->mutex};
    if (!shared->outcome && socket)
      shared->outcome = reached_host{std::move(*socket), host};
    else if (!shared->outcome)
      shared->outcome = socket.error();
    --shared->running;
    shared->changed.notify_one();
  };
  auto is_decided = [&] {
    return shared->outcome || shared->running == 0;
  };
  std::unique_lock lock{shared->mutex};
  for (size_t i = 0; i < hosts.size() && !shared->outcome; ++i) {
    try {
      std::thread{attempt, hosts[i]}.detach();
    } catch (const std::system_error&) {
      break;
    }
    ++shared->running;
    shared->changed.wait_for(lock, head_start, is_decided);
  }
  shared->changed.wait(lock, is_decided);
  return std::move(shared->outcome);
}

} // namespace agora
