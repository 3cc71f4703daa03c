// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/address.hpp"

#include "agora/volume/backups.pb.h"

#include <chrono>
#include <filesystem>
#include <map>
#include <optional>
#include <span>

namespace agora {

class command;

} // namespace agora

namespace agora::setup {

/// The flags of `agorad init --restore`.
struct restore_flags {
  /// As add_repository_options leaves it. Its URL may be a backup's file.
  volume::Repository source;
  std::string key_file;
  std::string backup;
  /// take, forget, or empty.
  std::string external_volumes;
};

/// What `agorad init`, `join` and `leave` are told.
struct setup_settings {
  std::filesystem::path prefix = "/";
  bool dry_run = false;

  // Of init and join.
  std::string address;
  bool foreground = false;
  bool no_install = false;
  /// NAME=VALUE, by the kind of node.
  std::map<std::string, std::vector<std::string>> overrides;

  // Of init: as for `agora name set`.
  std::string name;

  // Of init: the flags of `agora certificate configure`.
  std::map<std::string, std::string> acme;

  // Of init: the cluster network.
  std::optional<std::string> network_range;
  bool encrypt = false;
  bool no_encrypt = false;
  bool no_network = false;

  restore_flags restore;

  // Of join.
  std::string token;
  /// Those of this process, in which the token is overwritten.
  std::span<char*> arguments;
  bool is_server = false;
  std::vector<node_address> masters;

  // Of leave.
  bool force = false;
  bool offline = false;
  std::chrono::milliseconds deadline = std::chrono::minutes{10};
};

/// `agorad init` and `join`. Both check all that they can before they change
/// anything. With --foreground, they return when the nodes have ended.
status init_machine(const setup_settings& settings);
status join_machine(const setup_settings& settings);

/// `agorad leave`. It deletes no data, and can be repeated after an interrupt.
status remove_machine(const setup_settings& settings);

/// Declares the three commands.
void add_setup_commands(command& line, setup_settings& settings);

} // namespace agora::setup
