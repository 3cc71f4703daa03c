// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/node/command_line.hpp"
#include "tools/agora/client/login_file.hpp"
#include "tools/agora/client/login_refresh.hpp"
#include "tools/agora/commands/tool_commands.hpp"
#include "tools/version/version.hpp"

int main(int argc, char** argv) {
  agora::tool_commands commands;
  commands.line.version(agora::full_version("agora"));
  agora::load_process_credentials_by([&] {
    return agora::tool_credentials(commands.settings);
  });
  agora::cluster_client::on_answer = agora::refresh_login;
  return commands.line.run(argc, argv);
}
