// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/http_connection.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/contract/program_build.hpp"
#include "runtime/http/posted_reply.hpp"
#include "runtime/http/request_guard.hpp"
#include "runtime/http/response_compression.hpp"
#include "runtime/metrics/latencies.hpp"

#include <boost/asio/write.hpp>

#include <algorithm>
#include <future>
#include <sstream>

namespace agora::beast_server {

namespace {

/// A writer that waits for room goes on when no more than this is queued.
constexpr size_t room_bytes = size_t{512} << 10;

/// The next request is read while no more than this is queued.
constexpr size_t pipelined_bytes = size_t{16} << 10;

/// @param message Needs no escaping.
http_response server_error(int status, const std::string& message) {
  return {status,
          {{"Content-Type", "application/json"}},
          R"({"message":")" + message + "\"}"};
}

bool is_upload(const http::request_header<>& head,
               const http_server_options& options) {
  auto is_post = head.method() == http::verb::post;
  const auto& prefix = is_post ? options.push_prefix : options.upload_prefix;
  return (is_post || head.method() == http::verb::put) && !prefix.empty()
         && head.target().starts_with(prefix);
}

} // namespace

// -- reading ------------------------------------------------------------------

void http_connection::read_request() {
  complete_ = is_head_ = false;
  principal_ = nullptr;
  reserve_body(0);
  parser_.emplace();
  parser_->header_limit(static_cast<uint32_t>(server_.options.header_bytes));
  // Only the header tells which limit applies.
  parser_->body_limit(UINT64_MAX);
  const auto& options = server_.options;
  expire_after(requests_ > 0
                 ? options.idle_timeout.value_or(options.read_timeout)
                 : options.read_timeout);
  http::async_read_header(stream_, input_, *parser_,
                          then(&http_connection::on_header));
}

void http_connection::read_failed(error_code error) {
  auto is_syntax
    = error.category() == error_code{http::error::bad_method}.category()
      && error != http::error::end_of_stream;
  if (error == http::error::body_limit)
    refuse(413, "The body is larger than "
                  + std::to_string(server_.options.body_bytes) + " bytes");
  else if (error == http::error::header_limit
           || error == http::error::buffer_overflow)
    refuse(431, "The header is too large");
  else if (is_syntax)
    refuse(400, "Malformed HTTP request");
  else
    close();
}

bool http_connection::reserve_body(size_t bytes) {
  // Small bodies always pass: the number of connections bounds them.
  constexpr size_t small_body = size_t{64} << 10;
  auto& shares = server_.body_bytes;
  auto owner = owner_.value_or("");
  auto limit = server_.options.total_body_bytes;
  shares.remove(owner, std::exchange(reserved_, 0));
  if (bytes > small_body
      && (shares.total() + bytes > limit || !shares.admits(owner, limit)))
    return false;
  reserved_ = bytes;
  shares.add(owner, bytes);
  return true;
}

void http_connection::on_header(error_code error) {
  if (error)
    return read_failed(error);
  auto limit = is_upload(parser_->get(), server_.options)
                 ? server_.options.upload_bytes
                 : server_.options.body_bytes;
  if (parser_->content_length().value_or(0) > limit)
    return refuse(413, "The body is larger than " + std::to_string(limit)
                         + " bytes");
  parser_->body_limit(limit);
  if (server_.options.guard)
    authenticate();
  else
    begin_body();
}

void http_connection::begin_body() {
  const auto& head = parser_->get();
  auto encoding = ascii_lower(head[http::field::content_encoding]);
  if (!encoding.empty() && encoding != "identity")
    return refuse(415, "Compressed request bodies are not supported");
  expire_after(server_.options.read_timeout);
  if (ascii_lower(head[http::field::expect]) == "100-continue") {
    queue("HTTP/1.1 100 Continue\r\n\r\n");
    flush();
  }
  const auto& streamed = server_.options.streamed_type;
  if (!is_upload(head, server_.options)
      && (streamed.empty() || !parser_->chunked()
          || ascii_lower(head[http::field::content_type]) != streamed))
    return on_body({});
  parser_->body_limit(UINT64_MAX);
  // Clients of the other streams send heartbeats.
  constexpr std::chrono::minutes silence_limit{10};
  part_timeout_ = is_upload(head, server_.options)
                    ? server_.options.upload_timeout
                    : silence_limit;
  // Beast reads only what the buffer holds already, which is 512 bytes.
  input_.max_size(std::max<size_t>(input_.max_size(), 64 << 10));
  input_.reserve(input_.max_size());
  watch_credential();
  dispatch();
}

void http_connection::read_part(
  std::shared_ptr<std::promise<std::string>> part) {
  wanted_part_ = std::move(part);
  expire_after(part_timeout_);
  on_part({});
}

void http_connection::pace_upload(size_t bytes) {
  const auto& options = server_.options;
  auto left = timer_.expiry() - std::chrono::steady_clock::now();
  const std::chrono::microseconds earned{bytes * 1'000'000
                                         / options.upload_bytes_per_second};
  part_timeout_
    = std::min(std::chrono::floor<std::chrono::milliseconds>(left + earned),
               options.upload_timeout);
}

void http_connection::on_part(error_code error) {
  if (error || !wanted_part_)
    return close();
  auto& body = parser_->get().body();
  // Each part costs two switches of threads, so it takes what has arrived. Less
  // than two TLS records may hold no data, and must not delay a keystroke.
  constexpr size_t part_bytes = 512 << 10;
  constexpr size_t arrived_bytes = 40 << 10;
  auto takes_more
    = body.size() < part_bytes && socket_.available(error) >= arrived_bytes;
  if ((!body.empty() && !takes_more) || parser_->is_done()) {
    if (is_upload(parser_->get(), server_.options))
      pace_upload(body.size());
    // The handler may take long to pass it on. The timer keeps this alive.
    expire_after(std::chrono::hours{24});
    return std::exchange(wanted_part_, nullptr)
      ->set_value(std::exchange(body, {}));
  }
  http::async_read_some(stream_, input_, *parser_,
                        then(&http_connection::on_part));
}

void http_connection::on_body(error_code error) {
  if (error)
    return read_failed(error);
  const auto& prefix = server_.options.login_prefix;
  auto is_login
    = !prefix.empty() && parser_->get().target().starts_with(prefix);
  if (is_login && parser_->get().body().size() > server_.options.header_bytes)
    return refuse(413, "The body of a login is too large");
  // Without a credential, only a login or a local executor may send a body.
  if (!is_login && principal_
      && principal_->level() == session::Principal::ANONYMOUS
      && !parser_->get().body().empty()
      && !(shown_.is_local
           && server_.options.guard->options().serves_executors))
    return on_authenticated(authorize(principal_, permission::identify), {});
  if (!reserve_body(parser_->get().body().size()))
    return refuse(503, "Too many request bodies are in flight");
  if (!parser_->is_done()) {
    parser_->eager(true);
    return http::async_read_some(stream_, input_, *parser_,
                                 then(&http_connection::on_body));
  }
  dispatch();
}

void http_connection::dispatch() {
  auto& message = parser_->get();
  error_code error;
  version_ = message.version();
  keep_alive_ = message.keep_alive() && parser_->is_done();
  is_head_ = message.method() == http::verb::head;
  accept_encoding_ = message[http::field::accept_encoding];
  http_request request{message.method_string(),
                       message.target(),
                       {},
                       std::exchange(message.body(), {}),
                       socket_.remote_endpoint(error).address().to_string(),
                       principal_};
  for (const auto& field : message)
    request.headers.emplace_back(field.name_string(), field.value());
  if (auto foreign = check_request_origin(request, server_.options))
    return refuse(403, text_of(foreign));
  // Users' programs serve HTTP too, and must answer the tools of every release.
  if (auto refusal
      = release_refusal(field_value(request.headers, "User-Agent"));
      refusal && !own_software().empty())
    return respond(std::move(*refusal));
  // A ping of the server itself (RFC 9110, 9.3.7), as http_proxy sends it.
  if (request.method == "OPTIONS" && request.target == "*")
    return respond({});
  awaited_ = ++requests_;
  dispatched_ = std::chrono::steady_clock::now();
  expire_after(server_.options.reply_timeout);
  server_.handle(std::move(request),
                 std::make_shared<posted_reply>(weak_from_this(), awaited_,
                                                mailbox_, open_));
}

/// Closing with unread input would reset the connection and lose the response.
/// On a stream, the read notices that the client has left.
void http_connection::discard_input(error_code error) {
  if (error)
    return close();
  socket_.async_read_some(asio::buffer(discarded_),
                          then(&http_connection::discard_input));
}

// -- writing ------------------------------------------------------------------

void http_connection::queue_head(int status, const http_fields& headers,
                                 std::optional<size_t> length) {
  constexpr size_t value_bytes = 4096;
  if (auto since = std::exchange(dispatched_, std::nullopt))
    record_http_latency(parser_->get().method_string(), status,
                        std::chrono::steady_clock::now() - *since);
  http::response<http::empty_body> head;
  head.version(version_);
  head.result(static_cast<unsigned>(status));
  for (auto [name, value] : headers) {
    value.resize(std::min(value.size(), value_bytes));
    std::ranges::replace_if(
      value,
      [](unsigned char c) {
        return c < ' ' || c > '~';
      },
      '?');
    head.insert(name, value);
  }
  head.set("X-Content-Type-Options", "nosniff");
  head.keep_alive(keep_alive_);
  if (!length)
    head.chunked(version_ == 11);
  else if (status != 204)
    head.content_length(*length);
  std::ostringstream text;
  text << head.base();
  queue(text.str());
}

void http_connection::refuse(int status, const std::string& message) {
  keep_alive_ = false;
  respond(server_error(status, message));
}

void http_connection::respond(http_response response) {
  awaited_ = 0;
  if (server_.options.guard
      && (response.status == 401 || response.status == 403))
    audit_refusal(response);
  if (response.status >= 400 && server_.options.reword_error && parser_)
    server_.options.reword_error(parser_->get().target(), response);
  compress_response(response, accept_encoding_);
  if (!reserve_body(response.body.size()))
    response = server_error(503, "Too many large responses are in flight");
  queue_head(response.status, response.headers, response.body.size());
  if (!is_head_ && !response.body.empty())
    queue(std::move(response.body));
  // The responses to pipelined requests share a write.
  if (keep_alive_ && input_.size() > 0 && queued_bytes_ < pipelined_bytes) {
    flush_soon();
    return read_request();
  }
  complete_ = true;
  expire_after(server_.options.write_timeout);
  flush();
}

void http_connection::begin_stream(const http_fields& headers) {
  streaming_ = true;
  leave_strangers();
  watch_credential();
  keep_alive_ = false;
  reserve_body(0);
  queue_head(200, headers, std::nullopt);
  flush();
  discard_input({});
}

void http_connection::write_part(shared_text part) {
  // If many clients are behind at once, those furthest behind go first.
  auto limit = server_.options.stream_bytes;
  if (server_.queued_bytes > 4 * server_.options.total_body_bytes)
    limit = std::min(
      limit, std::max(room_bytes, server_.queued_bytes / server_.connections));
  if (queued_bytes_ > limit + reserved_)
    return close();
  // A large part counts as a body in flight, until the queue is empty.
  if (part->size() > std::max(room_bytes, reserved_)
      && !reserve_body(part->size()))
    return close();
  if (part->empty() || is_head_)
    return;
  queued_bytes_ += part->size();
  server_.queued_bytes += part->size();
  if (version_ == 11)
    queue((std::ostringstream{} << std::hex << part->size() << "\r\n").str());
  output_.push_back(std::move(part));
  if (version_ == 11)
    queue("\r\n");
  flush();
}

void http_connection::hold_until_room(std::shared_ptr<void> guard) {
  if (queued_bytes_ > room_bytes)
    room_guard_ = std::move(guard);
}

void http_connection::reply_dropped() {
  if (!streaming_)
    return respond(server_error(503, "The server cannot answer now; a change "
                                     "may or may not have been applied"));
  awaited_ = 0;
  complete_ = true;
  if (version_ != 11)
    return close();
  queue("0\r\n\r\n");
  flush();
}

void http_connection::queue(std::string text) {
  queued_bytes_ += text.size();
  server_.queued_bytes += text.size();
  output_.push_back(std::make_shared<const std::string>(std::move(text)));
}

void http_connection::flush() {
  constexpr size_t write_bytes = size_t{64} << 10;
  if (!writing_.empty())
    return;
  for (; !output_.empty() && writing_.size() < write_bytes; output_.pop_front())
    writing_ += *output_.front();
  if (streaming_)
    expire_after(stream_timeout.value_or(server_.options.write_timeout));
  if (transport_ && transport_->encode(writing_, encoded_))
    return close();
  asio::async_write(socket_, asio::buffer(transport_ ? encoded_ : writing_),
                    then(&http_connection::on_written));
}

void http_connection::flush_soon() {
  if (std::exchange(is_flush_due_, true))
    return;
  if (!flush_timer_)
    flush_timer_ = std::make_unique<asio::steady_timer>(socket_.get_executor());
  flush_timer_->expires_after(std::chrono::milliseconds{1});
  flush_timer_->async_wait([self = shared_from_this()](error_code) {
    self->is_flush_due_ = false;
    if (!self->output_.empty())
      self->flush();
  });
}

void http_connection::on_written(error_code error) {
  constexpr std::chrono::seconds linger{2};
  if (error || !*open_)
    return close();
  std::string{}.swap(encoded_);
  server_.queued_bytes -= writing_.size();
  queued_bytes_ -= std::exchange(writing_, {}).size();
  if (queued_bytes_ <= room_bytes)
    room_guard_.reset();
  if (!output_.empty())
    return flush();
  if (streaming_) {
    reserve_body(0);
    if (complete_)
      close();
    else
      timer_.expires_at(asio::steady_timer::time_point::max());
  } else if (complete_ && keep_alive_) {
    read_request();
  } else if (complete_) {
    socket_.shutdown(tcp::socket::shutdown_send, error);
    expire_after(linger);
    discard_input({});
  }
}

void http_connection::expire_after(std::chrono::milliseconds timeout) {
  timer_.expires_after(timeout);
  timer_.async_wait([self = shared_from_this()](error_code error) {
    // The deadline may have moved after this handler was queued.
    if (error || self->timer_.expiry() > std::chrono::steady_clock::now())
      return;
    if (self->awaited_ != 0 && !self->streaming_ && !self->wanted_part_)
      self->reply_dropped();
    else
      self->close();
  });
}

void http_connection::close() {
  *open_ = false;
  output_.clear();
  server_.queued_bytes -= std::exchange(queued_bytes_, 0);
  leave_strangers();
  lease_.reset();
  room_guard_.reset();
  close_guard_.reset();
  wanted_part_.reset();
  error_code ignored;
  socket_.close(ignored);
  if (tunnel_)
    tunnel_->node.close(ignored);
  timer_.cancel();
}

} // namespace agora::beast_server
