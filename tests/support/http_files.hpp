// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/check.hpp"
#include "runtime/messaging/tcp_socket.hpp"

#include <sys/socket.h>

#include <array>
#include <map>
#include <mutex>
#include <poll.h>
#include <string>
#include <thread>
#include <vector>

namespace agora {

/// An HTTP server on loopback with fixed answers. A request for a path without
/// an answer stays open.
class http_files {
public:
  http_files() {
    auto bound = tcp_listen("127.0.0.1", 0);
    AGORA_CHECK(bound);
    listener_ = std::move(*bound);
    thread_ = std::thread{[this] {
      serve();
    }};
  }

  ~http_files() {
    shut_down(listener_.socket);
    thread_.join();
  }

  std::string url(const std::string& path) const {
    return "http://127.0.0.1:" + std::to_string(listener_.port) + path;
  }

  /// @param head The status, and further header lines behind it.
  /// @returns the URL.
  std::string put(const std::string& path, const std::string& body,
                  const std::string& head = "200 OK") {
    const std::lock_guard guard{mutex_};
    answers_[path] = "HTTP/1.0 " + head + "\r\n\r\n" + body;
    return url(path);
  }

  int requests(const std::string& path) {
    const std::lock_guard guard{mutex_};
    return requests_[path];
  }

private:
  void serve() {
    std::vector<owned_socket> held;
    pollfd ready{listener_.socket.get(), POLLIN, 0};
    while (::poll(&ready, 1, -1) > 0 && (ready.revents & POLLHUP) == 0) {
      owned_socket peer{::accept4(ready.fd, nullptr, nullptr, SOCK_CLOEXEC)};
      std::array<char, 8192> request{};
      if (::recv(peer.get(), request.data(), request.size() - 1, 0) <= 0)
        continue;
      std::string path = request.data() + sizeof("GET");
      path.resize(path.find_first_of(" ?"));
      const std::lock_guard guard{mutex_};
      ++requests_[path];
      if (auto found = answers_.find(path); found != answers_.end())
        ::send(peer.get(), found->second.data(), found->second.size(),
               MSG_NOSIGNAL);
      else
        held.push_back(std::move(peer));
    }
  }

  bound_socket listener_;
  std::mutex mutex_;
  std::map<std::string, std::string> answers_;
  std::map<std::string, int> requests_;
  std::thread thread_;
};

} // namespace agora
