// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "own_commands.hpp"

#include <sys/wait.h>

#include "memory_file.hpp"
#include <csignal>
#include <fcntl.h>
#include <spawn.h>

namespace postgres {

namespace {

std::string variable(const char* name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing sets a variable.
  const auto* value = std::getenv(name);
  return value != nullptr ? value : "";
}

/// Without the variables of a managed scheduler, which `agora run` would take
/// for its own.
std::vector<std::string> command_environment() {
  auto token = variable("AGORA_APPS_TOKEN");
  auto sandbox = variable("MESOS_SANDBOX");
  return {"PATH=" + variable("PATH"),
          "HOME=" + sandbox,
          "TMPDIR=" + sandbox,
          "AGORA_MASTER=" + variable("AGORA_MANAGED_MASTERS"),
          "AGORA_CA_PEM=" + variable("AGORA_CA_PEM"),
          "AGORA_TOKEN=" + (token.empty() ? variable("AGORA_TOKEN") : token)};
}

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> pointers(texts.size() + 1);
  for (size_t i = 0; i < texts.size(); ++i)
    pointers[i] = texts[i].data();
  return pointers;
}

class child_command {
public:
  explicit child_command(std::vector<std::string> words) {
    words.insert(words.begin(), "agora-postgres");
    auto environment = command_environment();
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null",
                                       O_RDWR, 0);
    ::posix_spawn_file_actions_adddup2(&actions, STDIN_FILENO, STDOUT_FILENO);
    ::posix_spawn_file_actions_adddup2(&actions, errors_.fd, STDERR_FILENO);
    // In a group of its own, so that its children end with it.
    posix_spawnattr_t attributes;
    ::posix_spawnattr_init(&attributes);
    ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
    if (::posix_spawn(&pid_, "/proc/self/exe", &actions, &attributes,
                      pointers_to(words).data(),
                      pointers_to(environment).data())
        != 0)
      pid_ = 0;
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&actions);
  }

  child_command(const child_command&) = delete;
  child_command& operator=(const child_command&) = delete;

  ~child_command() {
    if (pid_ > 0 && ::kill(-pid_, SIGKILL) == 0)
      ::waitpid(pid_, nullptr, 0);
  }

  std::optional<command_result> poll() {
    if (pid_ == 0)
      return command_result{1, "", "the operator cannot start its command"};
    int how = 1;
    if (::waitpid(pid_, &how, WNOHANG) == 0)
      return std::nullopt;
    pid_ = 0;
    return command_result{how == 0 ? 0 : 1, "", errors_.text()};
  }

private:
  memory_file errors_;
  pid_t pid_ = 0;
};

} // namespace

running_command start_own_command(const std::vector<std::string>& words) {
  return std::bind_front(&child_command::poll,
                         std::make_shared<child_command>(words));
}

} // namespace postgres
