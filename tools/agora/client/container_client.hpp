// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/http/http_client.hpp"
#include "runtime/messaging/address.hpp"
#include "runtime/process/unique_fd.hpp"
#include "tools/agora/client/cluster_client.hpp"

#include "agora/v1/commands.pb.h"
#include "agora/v1/containers.pb.h"

#include <functional>
#include <memory>
#include <optional>
#include <termios.h>

namespace agora {

/// The size of this process's terminal, if it has one.
v1::TTYInfo own_terminal();

/// Passes every key of standard input through while it lives, if that is a
/// terminal.
class raw_terminal {
public:
  raw_terminal();
  raw_terminal(const raw_terminal&) = delete;
  raw_terminal& operator=(const raw_terminal&) = delete;
  ~raw_terminal();

private:
  std::optional<termios> saved_;
};

/// Where an agent has its HTTP API.
/// @returns errc::unreachable if it is not attached, or has none.
result<node_address> agent_http_address(cluster_client& cluster,
                                        const v1::AgentID& agent);

/// Posts to an agent with its ticket. Any status but 200 is an error.
result<std::string> call_agent(const node_address& agent, std::string body,
                               const http_client_options& options = {},
                               const char* content_type
                               = "application/x-protobuf",
                               const std::string& route = "/api/v1");

/// Sends standard input, and changes of the terminal's size, to a container.
/// Blocks until the input or the container has ended.
status send_input(const node_address& agent, const v1::ContainerID& container,
                  bool has_terminal);

struct session_request {
  node_address agent;
  std::string parent;
  v1::CommandInfo command;
  bool sends_input = false;
  bool has_terminal = false;
  /// If set, these take the place of standard input and output, and of standard
  /// error. The thread that reads the input may outlive the session.
  std::shared_ptr<unique_fd> socket = {};
  std::string* errors = nullptr;
};

/// Runs a command in a container, with the standard streams of this process.
/// @returns its exit code, as a shell gives it.
result<int> run_session(const session_request& request);

} // namespace agora
