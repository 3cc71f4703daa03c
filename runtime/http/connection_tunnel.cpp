// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/http_connection.hpp"

#include <boost/asio/write.hpp>

namespace agora::beast_server {

namespace {

/// Sessions and streams send heartbeats far more often.
constexpr std::chrono::minutes tunnel_silence{10};

} // namespace

void http_connection::switch_protocols(const std::string& protocol,
                                       unique_fd node) {
  awaited_ = 0;
  tunnel_
    = std::make_unique<tunnel>(tunnel{tcp::socket{socket_.get_executor()}});
  // It has two descriptors, and the limit on connections is made for one each.
  ++server_.connections;
  if (owner_)
    server_.authenticated.add(*owner_);
  error_code error;
  tunnel_->node.assign(tcp::v4(), node.get(), error);
  if (!error)
    node.release();
  // A client must await this answer, and the answers before it.
  if (error || input_.size() > 0 || !writing_.empty() || !output_.empty())
    return close();
  leave_strangers();
  watch_credential();
  pass_down({}, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n"
                "Upgrade: "
                  + protocol + "\r\n\r\n");
  read_client({});
}

void http_connection::read_client(error_code error) {
  if (error || !*open_)
    return close();
  expire_after(tunnel_silence);
  stream_.async_read_some(
    asio::buffer(tunnel_->up),
    completion{std::bind_front(&http_connection::pass_up, shared_from_this())});
}

void http_connection::pass_up(error_code error, size_t size) {
  constexpr char tls_handshake = 22;
  if (error)
    return end_direction(tunnel_->node);
  // A node gives plaintext peers more rights: those of its own machine, and all
  // with --allow-plaintext.
  if (!std::exchange(tunnel_->has_begun, true) && transport_
      && tunnel_->up.front() != tls_handshake)
    return close();
  asio::async_write(tunnel_->node, asio::buffer(tunnel_->up, size),
                    then(&http_connection::read_client));
}

void http_connection::read_node(error_code error) {
  if (error || !*open_)
    return close();
  expire_after(tunnel_silence);
  tunnel_->node.async_read_some(
    asio::buffer(tunnel_->down),
    completion{[self = shared_from_this()](error_code failure, size_t size) {
      self->pass_down(failure, {self->tunnel_->down.data(), size});
    }});
}

void http_connection::pass_down(error_code error, std::string_view bytes) {
  if (error)
    return end_direction(socket_);
  encoded_.clear();
  if (!transport_)
    encoded_ = bytes;
  else if (transport_->encode(bytes, encoded_))
    return close();
  asio::async_write(socket_, asio::buffer(encoded_),
                    then(&http_connection::read_node));
}

/// Closing at once could reset the connection, and lose what was sent last.
void http_connection::end_direction(tcp::socket& to) {
  constexpr std::chrono::seconds linger{10};
  error_code ignored;
  to.shutdown(tcp::socket::shutdown_send, ignored);
  if (++tunnel_->ended_directions == 2 || !*open_)
    return close();
  expire_after(linger);
}

} // namespace agora::beast_server
