// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/fair_share.hpp"
#include "runtime/http/client_stream.hpp"
#include "runtime/http/http_server.hpp"
#include "runtime/http/stranger_limit.hpp"
#include "runtime/security/access_guard.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>

#include <array>
#include <atomic>
#include <deque>
#include <future>
#include <list>
#include <mutex>

// For http_server.cpp only: Boost.Beast is slow to compile.

namespace agora::beast_server {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;
using tcp = asio::ip::tcp;
using shared_text = std::shared_ptr<const std::string>;

class http_connection;

/// What connections share. Used on the server's thread only.
struct server_state {
  http_server_options options;
  http_server::handler handle;
  size_t connections = 0;
  /// The connections that have shown a credential.
  fair_share authenticated = {};
  /// The other connections of a secure server, from the oldest on.
  std::list<http_connection*> strangers = {};
  fair_share body_bytes = {};
  /// What all connections have queued.
  size_t queued_bytes = 0;
  stranger_limit stranger_rates{options.stranger_requests};
};

/// Lets other threads reach the server's for as long as it runs.
struct server_mailbox {
  void post(std::function<void()> work) {
    const std::lock_guard guard{mutex};
    if (context != nullptr)
      asio::post(*context, std::move(work));
  }

  std::mutex mutex;
  asio::io_context* context = nullptr;
};

/// One client. Its pending reads, writes and timer keep it alive.
class http_connection : public std::enable_shared_from_this<http_connection> {
public:
  http_connection(tcp::socket socket, server_state& server,
                  std::shared_ptr<server_mailbox> mailbox,
                  std::unique_ptr<transport> below, peer_credential shown)
    : socket_(std::move(socket)),
      transport_(std::move(below)),
      stream_(socket_, transport_.get()),
      shown_(std::move(shown)),
      timer_(socket_.get_executor()),
      server_(server),
      mailbox_(std::move(mailbox)),
      input_(server.options.header_bytes) {
    ++server_.connections;
    if (server_.options.guard)
      stranger_ = server_.strangers.insert(server_.strangers.end(), this);
  }

  http_connection(const http_connection&) = delete;
  http_connection& operator=(const http_connection&) = delete;

  ~http_connection() {
    server_.connections -= tunnel_ ? 2 : 1;
    if (tunnel_ && owner_)
      server_.authenticated.remove(*owner_);
    server_.queued_bytes -= queued_bytes_;
    release_share();
    *open_ = false;
  }

  std::optional<std::chrono::milliseconds> stream_timeout;

  void read_request();

  /// Answers without reading the rest of the request, and closes.
  void refuse(int status, const std::string& message);

  /// Whether the handler of request `number` may still answer.
  bool awaits(uint64_t number) const {
    return number == awaited_ && *open_;
  }

  void respond(http_response response);
  void begin_stream(const http_fields& headers);
  void write_part(shared_text part);
  void switch_protocols(const std::string& protocol, unique_fd node);
  void reply_dropped();
  void close();

  /// Fulfils `part` with what has come of a streamed body, once that is
  /// anything; with nothing at its end.
  void read_part(std::shared_ptr<std::promise<std::string>> part);

  /// Keeps `guard` until little is queued.
  void hold_until_room(std::shared_ptr<void> guard);

  /// Keeps `guard` until the connection closes.
  void hold_until_closed(std::shared_ptr<void> guard) {
    close_guard_ = std::move(guard);
  }

private:
  using completion = std::function<void(error_code, size_t)>;

  /// After a switch of protocols. Each direction reads only when it has written
  /// all, so a slow reader costs no more memory.
  struct tunnel {
    static constexpr size_t buffer_bytes = size_t{64} << 10;

    tcp::socket node;
    std::string up = std::string(buffer_bytes, '\0');
    std::string down = std::string(buffer_bytes, '\0');
    bool has_begun = false;
    int ended_directions = 0;
  };

  void read_client(error_code error);
  void pass_up(error_code error, size_t size);
  void read_node(error_code error);
  void pass_down(error_code error, std::string_view bytes);
  void end_direction(tcp::socket& to);

  /// One type for all handlers keeps Beast's instantiations few.
  completion then(void (http_connection::*next)(error_code)) {
    return [self = shared_from_this(), next](error_code error, size_t) {
      ((*self).*next)(error);
    };
  }

  void on_header(error_code error);
  void authenticate();
  void on_authenticated(const result<principal_ptr>& who,
                        const std::string& name);
  /// Counts the connection for `who`. False if that is beyond its share.
  bool take_share(const session::Principal& who);
  void release_share();
  void leave_strangers();
  void watch_credential();
  void audit_refusal(const http_response& response);
  void begin_body();
  void on_body(error_code error);
  void on_part(error_code error);
  /// Sets `part_timeout_` after a part of an upload has arrived.
  void pace_upload(size_t bytes);
  void dispatch();
  void on_written(error_code error);
  void discard_input(error_code error);
  void read_failed(error_code error);
  bool reserve_body(size_t bytes);
  void queue_head(int status, const http_fields& headers,
                  std::optional<size_t> length);
  void queue(std::string text);
  void flush();
  /// Sends the queue soon, unless a later response takes it along.
  void flush_soon();
  void expire_after(std::chrono::milliseconds timeout);

  tcp::socket socket_;
  /// Null for plaintext.
  std::unique_ptr<transport> transport_;
  client_stream stream_;
  /// With the token of the current request.
  peer_credential shown_;
  principal_ptr principal_;
  /// Whose share of the server it uses; unset until it shows a credential.
  std::optional<std::string> owner_;
  std::optional<std::list<http_connection*>::iterator> stranger_;
  /// Closes a stream when its credential is revoked.
  std::shared_ptr<void> lease_;
  asio::steady_timer timer_;
  server_state& server_;
  std::shared_ptr<server_mailbox> mailbox_;
  std::shared_ptr<std::atomic<bool>> open_
    = std::make_shared<std::atomic<bool>>(true);

  /// Its size also bounds chunk headers and trailers.
  boost::beast::flat_buffer input_;
  std::optional<http::request_parser<http::string_body>> parser_;
  size_t reserved_ = 0;
  uint64_t requests_ = 0;
  /// The request that is with the handler; 0 for none.
  uint64_t awaited_ = 0;
  /// When the handler got it; unset once its response has begun.
  std::optional<std::chrono::steady_clock::time_point> dispatched_;
  unsigned version_ = 11;
  bool keep_alive_ = false;
  bool is_head_ = false;
  std::string accept_encoding_;

  std::deque<shared_text> output_;
  /// Set by the first pipelined request.
  std::unique_ptr<asio::steady_timer> flush_timer_;
  bool is_flush_due_ = false;
  std::string writing_;
  /// The same, as it is on the wire, if there is a transport.
  std::string encoded_;
  size_t queued_bytes_ = 0;
  bool streaming_ = false;
  /// The end of the response is queued.
  bool complete_ = false;
  std::array<char, 1024> discarded_{};
  std::shared_ptr<std::promise<std::string>> wanted_part_;
  /// How long the client may take for the next part of a streamed body.
  std::chrono::milliseconds part_timeout_{};
  std::shared_ptr<void> room_guard_;
  std::shared_ptr<void> close_guard_;
  std::unique_ptr<tunnel> tunnel_;
};

} // namespace agora::beast_server
