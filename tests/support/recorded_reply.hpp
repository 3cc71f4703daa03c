// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_server.hpp"

namespace agora {

/// Keeps what a handler answers, for a test on the same thread.
struct recorded_reply : http_reply {
  void send(http_response given) override {
    response = std::move(given);
  }

  void begin_stream(http_fields headers) override {
    response = {200, std::move(headers)};
  }

  void write(std::shared_ptr<const std::string> part) override {
    response.body += *part;
  }

  bool is_open() const override {
    return has_client;
  }

  /// Its status is 0 until there is an answer.
  http_response response{0};
  bool has_client = true;
};

} // namespace agora
