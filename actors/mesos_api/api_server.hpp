// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"
#include "runtime/http/http_server.hpp"
#include "runtime/messaging/address.hpp"
#include "runtime/messaging/tcp_socket.hpp"
#include "runtime/zookeeper/leader_publisher.hpp"

#include "agora/session/tool.pb.h"
#include "agora/v1/masters.pb.h"

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace agora::mesos {

class router;
struct master_handles;

/// Sends a request to the leader with this master's certificate, and calls back
/// on any thread.
using leader_link = std::function<void(
  session::ToolRequest, std::function<void(result<session::ToolResponse>)>)>;

struct api_options {
  bound_socket listener;
  /// Where others reach the API.
  node_address address;
  /// Whether other machines can connect.
  bool is_public = false;
  size_t connections = 1024;
  /// "agorad master 0.1.0".
  std::string software;
  std::map<std::string, std::string> flags;
  /// More metrics, which tenants do not see. May be null.
  std::function<std::map<std::string, double>()> operator_metrics;
  /// Null without security.
  std::shared_ptr<access_guard> guard;
  /// Of a master: adds the other routes of its port. What it returns is dropped
  /// after the server. May be null.
  std::function<std::shared_ptr<void>(router&, master_handles&)> extend;
  /// As in http_server_options.
  std::function<void(std::string_view, http_response&)> reword_error;
  /// Of a secure master.
  leader_link leader;
  /// Publishes a master while it leads; may be null.
  std::shared_ptr<leader_publisher> zookeeper;
};

/// Serves until it is dropped, which must be after its node's actors were told
/// to end and before their system ends.
using api_server = std::shared_ptr<void>;

/// @param info Without an id.
/// @returns errc::io_failed.
result<api_server> serve_master(api_options options, caf::actor_system& system,
                                const master_actor& master,
                                const log_replica_actor& log,
                                v1::MasterInfo info);

result<api_server> serve_agent(api_options options, caf::actor_system& system,
                               const agent_actor& agent,
                               const std::filesystem::path& work_dir);

/// The first numeric address of `host`, IPv4 if it has one; `host` if it has
/// none.
std::string numeric_address(const std::string& host);

/// What Mesos' clients are told of a master whose API is at `address`.
v1::MasterInfo make_master_info(const node_address& address);

} // namespace agora::mesos
