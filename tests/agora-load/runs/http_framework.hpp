// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/tcp_socket.hpp"
#include "tests/agora-load/emulation/load_book.hpp"

#include <string>

namespace agora::load {

/// A blocking connection to a master's HTTP API, in Protobuf. A general client
/// would take more CPU than the master that is measured.
class api_connection {
public:
  /// @returns as tcp_connect.
  static result<api_connection> open(const node_address& master);

  /// A POST of `call`, to be sent with others.
  static std::string request(const char* path,
                             const google::protobuf::MessageLite& call,
                             const std::string& stream_id = {});

  // These fail, or return nothing, at the end of the connection and after a
  // minute of silence.
  bool send(const std::string& requests);

  /// The head of the next response.
  std::optional<std::string> read_head();

  /// The next record of a stream, which is one chunk.
  std::optional<std::string> read_record();

  /// Whether a read would find something at once.
  bool has_input() const {
    return read_ < input_.size();
  }

private:
  explicit api_connection(owned_socket socket) : socket_(std::move(socket)) {
    // nop
  }

  bool receive();
  std::optional<std::string> read_until(std::string_view end);

  owned_socket socket_;
  std::string input_;
  size_t read_ = 0;
};

/// Runs a framework of the load over the scheduler API until its share has
/// finished. Calls are pipelined on one connection.
status run_http_framework(const node_address& master, launch_share share);

} // namespace agora::load
