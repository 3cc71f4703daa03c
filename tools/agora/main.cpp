// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/node/command_line.hpp"
#include "tools/agora/client/login_file.hpp"
#include "tools/agora/commands/tool_commands.hpp"

int main(int argc, char** argv) {
  agora::tool_commands commands;
  agora::load_process_credentials_by([&] {
    return agora::tool_credentials(commands.settings);
  });
  return commands.line.run(argc, argv);
}
