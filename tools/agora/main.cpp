// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/node/command_line.hpp"
#include "runtime/contract/program_build.hpp"
#include "tools/agora/client/login_file.hpp"
#include "tools/agora/client/login_refresh.hpp"
#include "tools/agora/commands/tool_commands.hpp"
#include "tools/version/version.hpp"

#include <algorithm>
#include <set>

namespace {

/// Turns Docker's `compose -f FILE up` into `compose up -f FILE`.
void move_compose_flags(int argc, char** argv) {
  const std::set<std::string_view> flags{
    "-f", "--file", "-p", "--project-name", "--env-file", "--profile"};
  auto at = 2;
  while (at < argc && flags.contains(argv[at]))
    at += 2;
  if (at < argc && std::string_view{argv[1]} == "compose")
    std::rotate(argv + 2, argv + at, argv + at + 1);
}

} // namespace

int main(int argc, char** argv) {
  move_compose_flags(argc, argv);
  agora::own_software() = agora::dated_version("agora");
  agora::tool_commands commands;
  commands.line.version(agora::full_version("agora"));
  agora::load_process_credentials_by([&] {
    return agora::tool_credentials(commands.settings);
  });
  agora::cluster_client::on_answer = agora::refresh_login;
  return commands.line.run(argc, argv);
}
