// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_client.hpp"
#include "runtime/http/http_server.hpp"

#include <map>
#include <mutex>
#include <set>

namespace agora {

struct proxy_destination {
  /// The server's URL, without a trailing slash.
  std::string origin;
  /// The path and the query.
  std::string target;
  /// The only credential that is sent.
  std::string token = {};
  /// Whether a 200 is an event stream, which is passed on as it arrives.
  bool is_stream = false;
  /// The destinations of one owner get a quarter of the slots, so that one
  /// tenant cannot take them all. Empty: no such limit.
  std::string owner = {};
  /// Sent in addition to the few headers of the client that are passed on.
  http_fields headers = {};
  /// As in http_client_options.
  std::function<bool()> is_replaced = {};
  /// If set, the proxy first reads `check_target` from the server. A response
  /// from `check` goes to the client, and the request is not sent.
  std::function<std::optional<http_response>(const result<http_response>&)>
    check = {};
  std::string check_target = {};
};

struct proxy_limits {
  /// Slots for requests in flight, and for open streams.
  size_t requests = 1024;
  size_t streams = 256;
  /// Of one answer, and of one stream.
  size_t body_bytes = size_t{256} << 20;
  /// For an answer, or a stream's silence.
  std::chrono::milliseconds timeout{30'000};
  /// For the ping that tells a slow server from a frozen one.
  std::chrono::milliseconds ping_timeout{3'000};
};

/// Headers with which a browser neither runs nor caches a response.
http_fields inert_headers(const std::string& content_type);

/// Passes requests on to other servers of the cluster, on one thread. It does
/// not choose destinations, and never repeats a write. While an answer is late
/// it pings the server, and gives up if that is silent too. Thread-safe.
class http_proxy {
public:
  /// Makes the client's response, on any thread. An answer has lost its
  /// cookies, CORS and hop-by-hop headers. After errc::unreachable and
  /// errc::limit_reached the server has seen nothing; after other errors it may
  /// have applied a write.
  using translator = std::function<http_response(result<http_response>)>;

  explicit http_proxy(proxy_limits limits = {}) : limits_(limits) {
    // nop
  }

  /// Sends the method and body of `request` to `to`, and answers `reply`.
  void forward(http_request request, proxy_destination to, http_reply_ptr reply,
               translator translate);

private:
  struct transfer;

  /// The pings of one server, which all its late requests share.
  struct ping_state {
    bool is_in_flight = false;
    std::chrono::steady_clock::time_point ended_at = {};
    bool timed_out = false;
  };

  /// Null if none is free. Dropping the result frees the slot.
  std::shared_ptr<void> take_slot(const proxy_destination& to);
  void relay(const std::shared_ptr<transfer>& one);
  /// Whether a ping has timed out since `one` began. Starts the next ping.
  bool is_frozen(const transfer& one);

  proxy_limits limits_;
  std::mutex mutex_;
  /// The owners of the slots that are taken, under `mutex_`.
  std::multiset<std::string> requests_;
  std::multiset<std::string> streams_;
  /// By origin. Only the client's thread uses it.
  std::map<std::string, ping_state> pings_;
  /// Last: its callbacks use the other members.
  http_client client_;
};

} // namespace agora
