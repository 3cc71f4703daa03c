// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/node_runner.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/isolation/host_program.hpp"
#include "tools/agorad/child.hpp"
#include "tools/agorad/setup/machine_files.hpp"

#include <sys/wait.h>

#include <csignal>
#include <cstdio>
#include <unistd.h>

namespace agora::setup {

namespace {

status systemctl(std::vector<std::string> words, const node_plan& node) {
  words.insert(words.begin(), "systemctl");
  words.push_back("agora-" + node.kind);
  auto done = run_program(std::move(words));
  return done ? status{} : done.error();
}

/// The child gets the user and the capability that its unit would have.
supervised_part child_for(const node_plan& node) {
  supervised_part part{node.kind, {}, node.values.at("log-file")};
  // After an upgrade, a restarted node runs the new program.
  part.program = own_program("agorad");
  if (node.user != "root") {
    part.program = find_host_program("setpriv");
    part.arguments = {"--reuid=" + node.user, "--regid=" + node.user,
                      "--clear-groups", "--no-new-privs"};
    if (node.kind == "discovery")
      part.arguments.insert(
        part.arguments.end(),
        {"--inh-caps=+net_bind_service", "--ambient-caps=+net_bind_service"});
    part.arguments.push_back(own_program("agorad"));
  }
  part.arguments.insert(part.arguments.end(),
                        {node.kind, "--config", node.file, "--end-with-parent",
                         std::to_string(::getpid())});
  return part;
}

} // namespace

status node_runner::start(const node_plan& node,
                          const std::vector<std::string>& flags) {
  if (uses_systemd_)
    return systemctl({"enable", "--now"}, node);
  if (children_.contains(node.kind))
    return {};
  auto part = child_for(node);
  part.arguments.insert(part.arguments.end(), flags.begin(), flags.end());
  auto pid = spawn_child({part.program, part.arguments, part.log_file});
  if (!pid)
    return pid.error();
  part.pid = *pid;
  children_.emplace(node.kind, std::move(part));
  return {};
}

status node_runner::restart(const node_plan& node) {
  // Unlike a stop, systemd's restart leaves the proxies serving.
  auto bad = uses_systemd_ ? systemctl({"restart"}, node) : stop(node);
  return bad ? bad : start(node);
}

status node_runner::stop(const node_plan& node) {
  if (uses_systemd_)
    return systemctl({"disable", "--now"}, node);
  // A node limits its own shutdown, so this wait ends.
  if (auto child = children_.extract(node.kind);
      child && child.mapped().pid > 0) {
    ::kill(child.mapped().pid, SIGTERM);
    ::waitpid(child.mapped().pid, nullptr, 0);
  }
  return {};
}

status node_runner::check_running(const node_plan& node) {
  if (uses_systemd_) {
    if (!systemctl({"is-active"}, node))
      return {};
  } else {
    auto& pid = children_.at(node.kind).pid;
    if (pid > 0 && ::waitpid(pid, nullptr, WNOHANG) == 0)
      return {};
    pid = -1;
  }
  const auto& log = node.values.at("log-file");
  return fail(errc::launch_failed, "the " + node.kind + " node has ended, and "
                                     + log + " says: " + last_line(log));
}

std::vector<supervised_part> node_runner::children() const {
  std::vector<supervised_part> parts;
  parts.reserve(children_.size());
  for (const auto& [kind, part] : children_)
    parts.emplace_back(part).optional
      = kind != "master" && children_.contains("master");
  return parts;
}

bool has_systemd() {
  return is_present("/run/systemd/system");
}

bool has_units() {
  return has_systemd() && run_program({"systemctl", "cat", "agora-agent"});
}

std::filesystem::path own_program(const std::string& name) {
  std::error_code ignored;
  return std::filesystem::read_symlink("/proc/self/exe", ignored)
    .replace_filename(name);
}

result<std::string> run_program(std::vector<std::string> arguments,
                                std::vector<std::string> environment) {
  constexpr std::chrono::minutes timeout{30};
  auto name = arguments.front();
  if (!name.starts_with('/'))
    arguments.front() = find_host_program(name);
  if (arguments.front().empty())
    return fail(errc::launch_failed, name + " is not installed");
  return run_host_program(
    {.arguments = std::move(arguments),
     .environment = std::move(environment),
     .deadline = std::chrono::steady_clock::now() + timeout});
}

void say(const std::string& line) {
  std::puts(printable(line).c_str());
  std::fflush(stdout);
}

} // namespace agora::setup
