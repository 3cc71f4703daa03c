// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_server.hpp"

namespace agora::simulation {

/// Passes a response to a function, and drops streams.
class simulated_reply : public http_reply {
public:
  explicit simulated_reply(std::function<void(const http_response&)> done)
    : done_(std::move(done)) {
    // nop
  }

  void send(http_response response) override {
    done_(response);
  }

  void begin_stream(http_fields) override {
  }

  void write(std::shared_ptr<const std::string>) override {
  }

  bool is_open() const override {
    return true;
  }

private:
  std::function<void(const http_response&)> done_;
};

} // namespace agora::simulation
