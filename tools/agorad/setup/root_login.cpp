// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/root_login.hpp"

#include "tools/agorad/setup/node_runner.hpp"

#include <cstdlib>

namespace agora::setup {

namespace {

std::string config_home() {
  // NOLINTBEGIN(concurrency-mt-unsafe): nothing sets these.
  const auto* config = std::getenv("XDG_CONFIG_HOME");
  const auto* home = std::getenv("HOME");
  // NOLINTEND(concurrency-mt-unsafe)
  if (config != nullptr && *config == '/')
    return config;
  // cloud-init sets no HOME.
  return std::string{home != nullptr ? home : "/root"} + "/.config";
}

} // namespace

status log_root_in(const cluster_access& admin, const machine& own) {
  auto tool = own_program("agora");
  auto masters = "--master=" + address_list(known_addresses(own));
  auto home = "XDG_CONFIG_HOME=" + config_home();
  if (auto file = config_home() + "/agora/login"; is_present(file)) {
    if (run_program({tool, masters, "whoami"}, {home}))
      return {};
    if (std::rename(file.c_str(), (file + ".old").c_str()) == 0)
      say("Your earlier login is now " + file + ".old");
  }
  auto token
    = admin.create_token(session::Principal::ADMIN, token_name("root", own));
  if (!token)
    return token.error();
  return status_of(
    run_program({tool, masters, "login"},
                {home, "AGORA_TOKEN=" + *token,
                 "AGORA_CA_PEM=" + admin.credentials().tls->material().ca}));
}

} // namespace agora::setup
