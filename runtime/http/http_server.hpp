// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/http/http_message.hpp"
#include "runtime/process/unique_fd.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace agora {

class access_guard;

/// The answer to one request: one call of `send`, or `begin_stream` and any
/// number of `write`. Callable from any thread; never blocks. Dropping the last
/// reference answers 503 or ends the stream.
class http_reply {
public:
  virtual ~http_reply() = default;

  virtual void send(http_response response) = 0;

  virtual void begin_stream(http_fields headers) = 0;

  /// Queues a part of the stream. A client that is further behind than
  /// `stream_bytes` and one large part is disconnected.
  virtual void write(std::shared_ptr<const std::string> part) = 0;

  /// Blocks until the client has taken most of what was written, or is gone.
  /// Not for the server's thread.
  virtual void await_room() {
    // nop
  }

  /// Has `callback` called once, on any thread, when await_room would return.
  virtual void on_room(const std::function<void()>& callback) {
    callback();
  }

  /// Replaces `write_timeout` for this stream.
  virtual void set_write_timeout(std::chrono::milliseconds /*timeout*/) {
    // nop
  }

  /// Ends a stream so that the client sees that it is incomplete.
  virtual void abort() {
    // nop
  }

  /// Has `callback` called once, on any thread, when the stream has ended.
  virtual void on_end(const std::function<void()>& /*callback*/) {
    // nop
  }

  /// The next part of a request body of `streamed_type`; nothing at its end.
  /// Blocks, so it is not for the server's thread.
  virtual std::optional<std::string> read_body() {
    return std::nullopt;
  }

  /// Answers 101, and then passes bytes between the client and `socket`, which
  /// it takes over, until either closes or the client's credential is revoked.
  virtual void switch_protocols(const std::string& /*protocol*/,
                                unique_fd /*socket*/) {
    // nop
  }

  /// False once the client is gone.
  virtual bool is_open() const = 0;
};

using http_reply_ptr = std::shared_ptr<http_reply>;

struct http_server_options {
  size_t connections = 1024;
  size_t header_bytes = size_t{32} << 10;
  size_t body_bytes = size_t{8} << 20;
  /// The bodies of all requests and responses that are in flight.
  size_t total_body_bytes = size_t{256} << 20;
  /// Queued for one stream.
  size_t stream_bytes = size_t{8} << 20;
  /// For the next request's header, and then for its body.
  std::chrono::milliseconds read_timeout{30'000};
  /// In place of `read_timeout`, for the header of a later request.
  std::optional<std::chrono::milliseconds> idle_timeout;
  /// For the handler; the client then gets 503.
  std::chrono::milliseconds reply_timeout{30'000};
  /// For a response, or a part of a stream.
  std::chrono::milliseconds write_timeout{60'000};
  /// Accept any Host header. Otherwise only addresses, "localhost" and
  /// `host_names` pass, which defeats DNS rebinding.
  bool any_host = false;
  std::vector<std::string> host_names;
  /// A chunked request of this Content-Type reaches the handler before its
  /// body, which has no limit.
  std::string streamed_type;
  /// So does any PUT to a target that begins with this; empty for none. One
  /// that declares more than `upload_bytes` is refused.
  std::string upload_prefix;
  size_t upload_bytes = 0;
  /// A POST to a target that begins with this is an upload too; empty for none.
  /// There the user of Basic may have any name, as git's users expect.
  std::string push_prefix;
  /// An upload holds one of its handler's few places. So it is closed once it
  /// has fallen `upload_timeout` behind this rate; being ahead earns nothing.
  size_t upload_bytes_per_second = size_t{10} << 10;
  std::chrono::milliseconds upload_timeout{60'000};
  /// A client without a credential may send a body, of up to `header_bytes`, to
  /// the targets that begin with this; empty for none.
  std::string login_prefix;
  /// If set, the server speaks TLS, and each request has its principal before
  /// its body is read. Responses with the status 401 or 403 are audited.
  std::shared_ptr<access_guard> guard;
  /// With a guard: how many requests without a valid credential one client may
  /// send at once, and a tenth of that each second; then 429. 0: no limit.
  size_t stranger_requests = 0;
  /// If set, it can reword each response with a status from 400 on, given the
  /// request's target.
  std::function<void(std::string_view, http_response&)> reword_error;
};

/// An HTTP/1.1 server on a thread of its own. Errors of its own are JSON
/// objects with a "message".
class http_server {
public:
  /// Runs on the server's thread, and must not block.
  using handler = std::function<void(http_request, http_reply_ptr)>;

  /// Takes over `listener`, a listening TCP socket.
  /// @returns errc::io_failed.
  static result<std::unique_ptr<http_server>>
  start(int listener, http_server_options options, handler handle);

  /// Closes all connections. Replies that are still held do nothing.
  virtual ~http_server() = default;
};

} // namespace agora
