// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/address.hpp"
#include "runtime/messaging/tcp_socket.hpp"
#include "runtime/node/node_program.hpp"
#include "runtime/node/setting_values.hpp"
#include "tools/agorad/security/security_flags.hpp"

#include <caf/fwd.hpp>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace agora {

class command;

/// What every node that listens and keeps data is told on its command line.
struct cluster_node_settings {
  explicit cluster_node_settings(node_address by_default)
    : listen_by_default{std::move(by_default)} {
    // nop
  }

  /// Where the node listens.
  const listen_address& listens_at() const {
    return listen ? *listen : listen_by_default;
  }

  /// Where other machines reach the node, which listens on `port`: as it was
  /// told, or where it listens, by the machine's name if that is everywhere.
  node_address advertised_at(uint16_t port) const;

  node_settings node;
  /// Empty: see default_work_dir.
  std::filesystem::path work_dir;
  /// As it was said; see listens_at.
  std::optional<listen_address> listen;
  listen_address listen_by_default;
  std::optional<node_address> advertise;
  bool insecure_listen = false;
  std::vector<std::string> allowed_users;
  security_flags security;
  /// Of the HTTP API; unset: the default port on the host of `listen`.
  std::optional<listen_address> http_listen;
  bool any_port_if_taken = false;
  /// All settings, for the HTTP API to show.
  std::map<std::string, std::string> flags;
  /// 0: it does not.
  uint32_t end_with_parent = 0;
};

/// Declares the settings of a node's place in the cluster. `kind` is "master"
/// or "agent"; `contents` says what the work directory is for, and `peers` who
/// comes to the address.
void add_cluster_node_options(command& cmd, cluster_node_settings& settings,
                              const std::string& kind,
                              const std::string& contents,
                              const std::string& peers);

/// The work directory that the node was told of, or its default.
std::filesystem::path work_dir_of(const cluster_node_settings& settings,
                                  const std::string& kind);

/// Refuses an address that other machines reach, unless the node is secure or
/// has
/// --insecure-listen.
status check_listen_host(const cluster_node_settings& settings,
                         const std::string& host);

/// Keeps the machine's other users out of the ports that have no security. With
/// --insecure-listen they could come from another address anyway.
status restrict_local_users(const cluster_node_settings& settings);

/// Starts the actors of a node whose work directory is there, and opens its
/// gate on `listener`: a port that was let go meanwhile might be another's.
using start_cluster_node = std::function<result<running_node>(
  const std::filesystem::path& work_dir, bound_socket listener,
  caf::actor_system& system, node_control& control)>;

/// Runs a node until it is told to end: its address is judged and its work
/// directory made before `start` is called. Returns the exit code.
int run_cluster_node(const cluster_node_settings& settings,
                     const std::string& kind, const start_cluster_node& start);

} // namespace agora
