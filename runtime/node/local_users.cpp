// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/node/local_users.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/node/command_line.hpp"
#include "runtime/process/host_sockets.hpp"
#include "runtime/process/socket_owner.hpp"
#include "runtime/process/user_lookup.hpp"
#include "runtime/security/plain_clients.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <unistd.h>

namespace agora {

namespace {

/// The effective user would also be root's in a program with the setuid bit.
std::optional<uid_t> real_user_of(const std::filesystem::path& process) {
  std::ifstream facts{process / "status"};
  uid_t user = 0;
  for (std::string line; std::getline(facts, line);)
    if (line.starts_with("Uid:") && std::istringstream{line.substr(4)} >> user)
      return user;
  return std::nullopt;
}

/// The nodes and shims of `users`. Shims outlive their agent, so a task need
/// not descend from a node.
std::vector<pid_t> cluster_processes_of(const std::set<uid_t>& users) {
  std::vector<pid_t> processes;
  std::error_code error;
  for (std::filesystem::directory_iterator at{"/proc", error}, end;
       !error && at != end; at.increment(error)) {
    uint32_t pid = 0;
    if (!read_decimal(at->path().filename().native(), pid))
      continue;
    std::error_code unreadable;
    auto program = read_symlink(at->path() / "exe", unreadable).filename();
    // After an upgrade, the name ends with " (deleted)".
    auto name = program.native().substr(0, program.native().find(' '));
    if (name != "agorad" && name != "agora-shim")
      continue;
    if (auto user = real_user_of(at->path()); user && users.contains(*user))
      processes.push_back(static_cast<pid_t>(pid));
  }
  return processes;
}

status check_local_client(const std::set<uid_t>& users, int socket) {
  auto owner = owner_of_peer(socket);
  if (owner && users.contains(owner->uid))
    return {};
  // Executors and managed schedulers connect as the users of their tasks.
  if (owner)
    if (auto foreign
        = sockets_outside(cluster_processes_of(users), {owner->inode});
        foreign && foreign->empty())
      return {};
  return fail(errc::unauthenticated,
              "this cluster has no security, so it serves only root and the "
              "user who started it; start it with --secure, or with "
              "--allow-user "
                + (owner ? std::to_string(owner->uid) : "'*'"));
}

} // namespace

void add_allow_user_option(command& cmd, std::vector<std::string>& users) {
  cmd.list("--allow-user", users, "USER",
           "a user of this machine who may connect without a token, besides "
           "root and you; '*' for all");
}

std::vector<std::string> with_sudo_user(std::vector<std::string> users) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing sets a variable.
  const auto* invoker = std::getenv("SUDO_UID");
  if (uid_t number = 0;
      invoker != nullptr && read_decimal(invoker, number) && number != 0)
    users.emplace_back(invoker);
  return users;
}

status serve_only_users(const std::vector<std::string>& users) {
  if (std::ranges::count(users, "*") > 0)
    return {};
  std::set<uid_t> served{0, ::geteuid()};
  for (const auto& name : with_sudo_user(users)) {
    uid_t number = 0;
    auto user = read_decimal(name, number)
                  ? result<user_ids>{user_ids{number, 0, {}}}
                  : look_up_user(name);
    if (!user)
      return fail(errc::invalid_config,
                  "--allow-user: " + text_of(user.error()));
    served.insert(user->uid);
  }
  set_plain_client_check(std::bind_front(check_local_client, served));
  return {};
}

} // namespace agora
