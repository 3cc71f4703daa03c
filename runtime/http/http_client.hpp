// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/http/http_message.hpp"
#include "runtime/process/unique_fd.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>

// HTTP and HTTPS requests, by libcurl. They follow no redirect and use no
// proxy. All fail with errc::unreachable if no connection was made, so that the
// server has seen nothing; else with errc::timeout, errc::too_large,
// errc::io_failed, or errc::unauthenticated for a certificate that is not
// trusted.

struct ssl_st;

namespace agora {

enum class http_progress : uint8_t { connected, header, body };

struct http_client_options {
  /// For the whole exchange; with `on_data`, for each silence.
  std::chrono::milliseconds timeout{30'000};
  size_t body_bytes = size_t{256} << 20;
  bool verify_certificate = true;
  /// Where the exchange ends. With `connected`, the status is 0.
  http_progress until = http_progress::body;
  /// Receives the body of a 200 in parts. False ends the exchange.
  std::function<bool(std::string_view)> on_data;
  /// If set, the connection goes to this Unix socket and not to the URL's host.
  std::string unix_socket = {};
  /// If set, the connection is made in the network namespace of this file.
  std::string network_namespace = {};
  /// Gives the request's body in parts, and may block; empty at its end. The
  /// exchange then has no time limit.
  std::function<std::string()> next_part = {};
  /// In place of the system's CAs: PEM text.
  std::string ca = {};
  /// Sent as a bearer token, over HTTPS only.
  std::string token = {};
  /// If not zero, a connection and its TLS handshake that take longer fail with
  /// errc::unreachable.
  std::chrono::milliseconds connect_timeout{0};
  /// Called after each second or two of silence. True ends the exchange with
  /// errc::timeout: another server has taken over, so this one is not just
  /// slow.
  std::function<bool()> is_replaced = {};
  /// If set, it is sent in place of the URL's path and query.
  std::string request_target = {};
  /// Can refuse a verified server, before the request and during the answer.
  status (*check_server)(const ssl_st*) = nullptr;
  /// The server may get the request twice, as with GET. Only such requests
  /// share connections; each other one costs a TLS handshake.
  bool is_repeatable = false;
  /// If set, it makes each connection, to HOST:PORT of the URL. It may block,
  /// so it is not for http_client.
  result<unique_fd> (*connect)(const std::string&) = nullptr;
  std::string user_agent = "agora";
};

/// Blocks until the exchange is over.
result<http_response> http_exchange(http_request request,
                                    const http_client_options& options);

/// Runs many requests on one thread, which starts with the first.
class http_client {
public:
  using callback = std::function<void(result<http_response>)>;

  /// Further requests fail with errc::limit_reached.
  static constexpr size_t requests_limit = 16'384;

  http_client();
  /// Drops open requests without calling back.
  ~http_client();

  /// From any thread. `done` runs on the client's thread, or at once for a
  /// refusal; it may send, but must not destroy the client.
  void send(http_request request, http_client_options options, callback done);

private:
  struct engine;
  std::unique_ptr<engine> engine_;
};

} // namespace agora
