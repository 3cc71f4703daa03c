// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_connection.hpp"

// For http_connection.cpp only.

namespace agora::beast_server {

inline std::shared_ptr<void>
call_when_dropped(const std::function<void()>& callback) {
  return {nullptr, [callback](void*) {
            callback();
          }};
}

/// Carries a handler's answer from any thread to its connection.
class posted_reply : public http_reply {
public:
  posted_reply(std::weak_ptr<http_connection> target, uint64_t number,
               std::shared_ptr<server_mailbox> mailbox,
               std::shared_ptr<std::atomic<bool>> open)
    : target_(std::move(target)),
      number_(number),
      mailbox_(std::move(mailbox)),
      open_(std::move(open)) {
    // nop
  }

  ~posted_reply() override {
    post([](http_connection& to) {
      to.reply_dropped();
    });
  }

  void send(http_response response) override {
    post([response = std::move(response)](http_connection& to) mutable {
      to.respond(std::move(response));
    });
  }

  void begin_stream(http_fields headers) override {
    post([headers = std::move(headers)](http_connection& to) {
      to.begin_stream(headers);
    });
  }

  void write(shared_text part) override {
    post([part = std::move(part)](http_connection& to) {
      to.write_part(part);
    });
  }

  void await_room() override {
    // A promise that is dropped wakes its future.
    auto promise = std::make_shared<std::promise<void>>();
    auto dropped = promise->get_future();
    post([guard = std::move(promise)](http_connection& to) {
      to.hold_until_room(guard);
    });
    dropped.wait();
  }

  void on_room(const std::function<void()>& callback) override {
    post([guard = call_when_dropped(callback)](http_connection& to) {
      to.hold_until_room(guard);
    });
  }

  std::optional<std::string> read_body() override {
    auto promise = std::make_shared<std::promise<std::string>>();
    auto part = promise->get_future();
    post([promise = std::move(promise)](http_connection& to) {
      to.read_part(promise);
    });
    try {
      auto bytes = part.get();
      return bytes.empty() ? std::nullopt : std::optional{std::move(bytes)};
    } catch (const std::future_error&) { // The client is gone.
      return std::nullopt;
    }
  }

  void set_write_timeout(std::chrono::milliseconds timeout) override {
    post([timeout](http_connection& to) {
      to.stream_timeout = timeout;
    });
  }

  void abort() override {
    post([](http_connection& to) {
      to.close();
    });
  }

  void on_end(const std::function<void()>& callback) override {
    post([guard = call_when_dropped(callback)](http_connection& to) {
      to.hold_until_closed(guard);
    });
  }

  void switch_protocols(const std::string& protocol,
                        unique_fd socket) override {
    post([protocol, kept = std::make_shared<unique_fd>(std::move(socket))](
           http_connection& to) {
      to.switch_protocols(protocol, std::move(*kept));
    });
  }

  bool is_open() const override {
    return *open_;
  }

private:
  void post(std::function<void(http_connection&)> work) {
    mailbox_->post(
      [target = target_, number = number_, work = std::move(work)] {
        if (auto to = target.lock(); to && to->awaits(number))
          work(*to);
      });
  }

  std::weak_ptr<http_connection> target_;
  uint64_t number_;
  std::shared_ptr<server_mailbox> mailbox_;
  std::shared_ptr<std::atomic<bool>> open_;
};

} // namespace agora::beast_server
