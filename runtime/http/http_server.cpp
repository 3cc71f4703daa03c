// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/http_server.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/base/spare_descriptors.hpp"
#include "runtime/http/http_connection.hpp"
#include "runtime/security/plain_clients.hpp"
#include "runtime/security/tls_acceptor.hpp"

#include <fcntl.h>
#include <thread>

namespace agora {

namespace {

using namespace beast_server;

class threaded_server : public http_server {
public:
  threaded_server(http_server_options options, handler handle)
    : state_{std::move(options), std::move(handle)} {
    mailbox_->context = &context_;
    if (const auto& guard = state_.options.guard)
      handshakes_.emplace(
        guard->options().tls, false,
        [this](accepted_connection accepted) {
          mailbox_->post([this, kept = std::make_shared<accepted_connection>(
                                  std::move(accepted))] {
            adopt(std::move(*kept));
          });
        },
        handshake_limits{}, guard->options().http);
  }

  ~threaded_server() override {
    {
      const std::lock_guard guard{mailbox_->mutex};
      mailbox_->context = nullptr;
    }
    // Behind the replies that were sent already, which would be lost.
    asio::post(context_, [this] {
      context_.stop();
    });
    if (thread_.joinable())
      thread_.join();
  }

  error_code serve(int listener) {
    sockaddr_storage address{};
    socklen_t size = sizeof address;
    ::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size);
    error_code error;
    protocol_ = address.ss_family == AF_INET6 ? tcp::v6() : tcp::v4();
    acceptor_.assign(protocol_, listener, error);
    if (error)
      return error;
    accept();
    thread_ = std::thread{[this] {
      while (!context_.stopped()) {
        // A connection whose handler throws has nothing pending, and times out.
        try {
          context_.run();
        } catch (const std::exception& thrown) {
          logfmt::error("http connection failed reason=\"{}\"", thrown.what());
        }
      }
    }};
    return {};
  }

private:
  void accept() {
    acceptor_.async_accept([this](error_code error, tcp::socket socket) {
      if (error == asio::error::no_descriptors || error.value() == ENFILE)
        report_descriptor_shortage("http");
      if (error)
        return accept_later();
      if (is_needed_for_files(socket.native_handle(), "http"))
        return accept();
      // Tasks and other children must not inherit the connection.
      ::fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
      socket.set_option(tcp::no_delay{true}, error);
      socket.set_option(tcp::socket::keep_alive{true}, error);
      if (handshakes_)
        handshakes_->add(unique_fd{socket.release(error)});
      else
        serve_client(std::move(socket), nullptr, {});
      accept();
    });
  }

  void adopt(accepted_connection accepted) {
    tcp::socket socket{context_};
    error_code error;
    socket.assign(protocol_, accepted.socket.get(), error);
    if (error)
      return;
    accepted.socket.release();
    peer_credential shown{accepted.address, accepted.tls != nullptr,
                          accepted.is_local};
    serve_client(std::move(socket), std::move(accepted.tls), std::move(shown));
  }

  void serve_client(tcp::socket socket, std::unique_ptr<transport> below,
                    peer_credential shown) {
    auto has_room = state_.connections < state_.options.connections;
    // Connections without a credential must not keep the others out.
    if (!has_room && !state_.strangers.empty()
        && state_.authenticated.total() < state_.options.connections) {
      state_.strangers.front()->close();
      has_room = true;
    }
    auto refusal
      = handshakes_ ? status{} : check_plain_client(socket.native_handle());
    auto client = std::make_shared<http_connection>(
      std::move(socket), state_, mailbox_, std::move(below), std::move(shown));
    if (has_room && refusal)
      client->refuse(403, text_of(refusal));
    else if (has_room)
      client->read_request();
    else if (state_.connections <= 2 * state_.options.connections)
      client->refuse(503, "Too many connections");
  }

  /// Out of descriptors, most likely.
  void accept_later() {
    pause_.expires_after(descriptor_retry_interval);
    pause_.async_wait([this](error_code) {
      accept();
    });
  }

  server_state state_;
  std::shared_ptr<server_mailbox> mailbox_ = std::make_shared<server_mailbox>();
  asio::io_context context_{1};
  tcp::acceptor acceptor_{context_};
  asio::steady_timer pause_{context_};
  tcp protocol_ = tcp::v4();
  std::optional<tls_acceptor> handshakes_;
  std::thread thread_;
};

} // namespace

result<std::unique_ptr<http_server>>
http_server::start(int listener, http_server_options options, handler handle) {
  try {
    auto server = std::make_unique<threaded_server>(std::move(options),
                                                    std::move(handle));
    if (auto error = server->serve(listener))
      return fail(errc::io_failed, "cannot serve HTTP: " + error.message());
    return std::unique_ptr<http_server>{std::move(server)};
  } catch (const std::exception& thrown) {
    return fail(errc::io_failed,
                std::string{"cannot serve HTTP: "} + thrown.what());
  }
}

} // namespace agora
