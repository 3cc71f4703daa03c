// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/transport.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>

#include <functional>
#include <memory>

namespace agora::beast_server {

// For http_connection.hpp only.

/// Reads a client's socket through its transport, if it has one. An
/// AsyncReadStream, with one read at a time.
class client_stream {
public:
  using socket_type = boost::asio::ip::tcp::socket;
  using executor_type = socket_type::executor_type;
  using handler = std::function<void(boost::system::error_code, size_t)>;

  client_stream(socket_type& socket, transport* below)
    : socket_(socket), transport_(below) {
    // nop
  }

  executor_type get_executor() {
    return socket_.get_executor();
  }

  template <class Buffers, class Handler>
  void async_read_some(const Buffers& buffers, Handler&& done) {
    const boost::asio::mutable_buffer first
      = *boost::asio::buffer_sequence_begin(buffers);
    // Beast's handlers cannot be copied.
    auto kept
      = std::make_shared<std::decay_t<Handler>>(std::forward<Handler>(done));
    read(first, [kept](boost::system::error_code error, size_t size) {
      (*kept)(error, size);
    });
  }

private:
  void read(boost::asio::mutable_buffer into, handler done) {
    if (transport_ == nullptr)
      return socket_.async_read_some(into, std::move(done));
    if (plain_.empty())
      return fill(into, std::move(done));
    boost::asio::post(get_executor(),
                      [size = take(into), done = std::move(done)] {
                        done({}, size);
                      });
  }

  // NOLINTNEXTLINE(misc-no-recursion): each call comes from the event loop.
  void fill(boost::asio::mutable_buffer into, handler done) {
    // The caller's buffer holds the encrypted bytes meanwhile.
    socket_.async_read_some(
      into, handler{[this, into, done = std::move(done)](
                      boost::system::error_code error, size_t size) {
        if (!error
            && transport_->decode({static_cast<const char*>(into.data()), size},
                                  plain_))
          error = boost::asio::error::eof;
        if (!error && plain_.empty())
          return fill(into, done);
        done(error, error ? 0 : take(into));
      }});
  }

  size_t take(boost::asio::mutable_buffer into) {
    auto size = plain_.copy(static_cast<char*>(into.data()), into.size());
    plain_ = plain_.substr(size);
    return size;
  }

  socket_type& socket_;
  transport* transport_;
  /// Decrypted, and not taken yet.
  std::string plain_;
};

} // namespace agora::beast_server
