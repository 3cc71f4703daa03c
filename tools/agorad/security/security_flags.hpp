// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/access/cluster_authority.hpp"
#include "actors/security/server_flags.hpp"
#include "runtime/node/setting_values.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace agora {

class command;

/// What a node is told about security.
struct security_flags : server_flags {
  bool secure = false;
  bool allow_plaintext = false;
  std::string join;

  // Of a master.
  std::filesystem::path key_file;
  std::vector<node_address> join_at;
  authority_settings authority;

  /// Whether every peer has to authenticate.
  bool is_closed() const {
    return secure && !allow_plaintext;
  }
};

void add_master_security_options(command& cmd, security_flags& flags);
void add_agent_security_options(command& cmd, security_flags& flags);

/// Where a master or an agent keeps its keys.
inline std::filesystem::path
security_directory(const std::filesystem::path& work_dir) {
  return work_dir / "security";
}

/// Sets `secure` if another flag implies it, or if the node was secure before:
/// a flag that is forgotten must not open it.
void infer_security(security_flags& flags,
                    const std::filesystem::path& work_dir);

} // namespace agora
