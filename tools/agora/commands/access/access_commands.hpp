// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/node/command_line.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/output/console.hpp"

#include <chrono>
#include <map>
#include <optional>

namespace agora {

/// What the commands about security are told.
struct access_settings {
  std::string name;
  std::string role;
  std::string project;
  /// Empty: operator, which then needs a role.
  std::string level;
  std::string join;
  std::optional<std::chrono::milliseconds> ttl;
  bool by_name = false;
  bool by_sso = false;
  bool invites = false;
  bool all = false;
  bool force = false;

  std::vector<std::string> users;
  std::vector<std::string> host_paths;
  std::vector<std::string> capabilities;
  bool privileged = false;
  std::vector<std::string> hosts;
  std::vector<std::string> certificates;
  std::vector<std::string> networks;
  std::vector<std::string> notify_hosts;
  std::vector<std::string> volume_drivers;
  std::optional<int32_t> max_priority;
  /// By their flags, without the dashes.
  std::map<std::string, std::optional<bool>> switches;
  std::vector<std::string> reset;

  bool refusals = false;
  uint32_t limit = 100;
  std::optional<std::chrono::milliseconds> since;
};

/// Declares login, logout, whoami, token, node, secret, policy and audit.
void add_access_commands(command& line, const tool_settings& tool,
                         access_settings& with);

/// One command's settings and connection.
struct access_call {
  const tool_settings& tool;
  const access_settings& with;
  cluster_client cluster{tool.masters, tool.timeout};

  /// That of --role, or of the tenant; empty if neither is given.
  result<std::string> role();

  /// Asks for a change, and prints `done`.
  tool_exit change(session::ToolRequest request, const std::string& done);

  /// The same for a secret or a revocation that the masters would refuse.
  tool_exit force(session::ToolRequest request, const std::string& done);

  /// All pages of a list, within role().
  result<session::AccessRecords>
  list(session::ListAccess* (session::ToolRequest::*choose)());

  tool_exit print(const result<session::AccessRecords>& records,
                  std::string (*view)(const session::AccessRecords&,
                                      bool)) const;
};

tool_exit log_in(access_call& call);
tool_exit log_out(access_call& call);
tool_exit show_principal(access_call& call);
tool_exit create_token(access_call& call);
tool_exit list_tokens(access_call& call);
tool_exit revoke_token(access_call& call);
tool_exit revoke_node(access_call& call);
tool_exit set_policy(access_call& call);
tool_exit remove_policy(access_call& call);

void add_policy_flags(command& set, access_settings& with);

} // namespace agora
