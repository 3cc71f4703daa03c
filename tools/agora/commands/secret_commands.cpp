// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/secret_commands.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/changed_secrets.hpp"
#include "runtime/contract/project_scope.hpp"
#include "runtime/security/client_credentials.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/commands/app/deployment_watch.hpp"
#include "tools/agora/output/access_views.hpp"

#include <csignal>
#include <iostream>
#include <termios.h>
#include <unistd.h>

namespace agora {

namespace {

struct secret_flags {
  /// Only "-". The error for an unexpected argument would repeat a password.
  std::string source = "-";
  bool allows_empty = false;
  bool restart = false;
  /// An app that --restart leaves to the caller.
  std::string except;
  bool wait = false;
  std::chrono::milliseconds wait_timeout = std::chrono::minutes{10};
};

std::string secret_title(const std::string& name, const std::string& role) {
  return "secret " + name + (role == "*" ? "" : " of role " + role);
}

/// Without a value, it removes the secret.
tool_exit change_secret(access_call& call, const std::string& role,
                        const std::optional<std::string>& value) {
  session::ToolRequest request;
  auto& secret = *request.mutable_set_secret();
  secret.set_role(role);
  secret.set_name(call.with.name);
  if (value)
    secret.set_value(*value);
  return call.change(std::move(request),
                     secret_title(call.with.name, role)
                       + (value ? " is set" : " is removed"));
}

result<session::TaskList> outdated_tasks(cluster_client& cluster,
                                         const std::string& path) {
  session::ToolRequest request;
  auto& query = *request.mutable_get_tasks();
  query.set_with_changed_secrets(true);
  query.set_name(path);
  query.set_limit(UINT32_MAX);
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return answer.error();
  return answer->tasks();
}

/// The tasks that have an earlier value of this command's secret.
result<session::TaskList> users_of_secret(access_call& call,
                                          const std::string& role) {
  auto list = outdated_tasks(call.cluster, "/");
  if (!list)
    return list;
  auto name = call.with.name.substr(call.with.name.starts_with('/') ? 1 : 0);
  // The masters set a project's secret in both of the root's roles.
  const project_scope root{"/"};
  auto is_meant = [&](const std::string& holder) {
    return holder == role
           || (name.find('/') != std::string::npos && root.has_role(holder)
               && root.has_role(role));
  };
  for (auto& task : *list->mutable_tasks())
    if (auto found = task.changed_secrets().find(name);
        found == task.changed_secrets().end() || !is_meant(found->second))
      task.clear_changed_secrets();
  return list;
}

status restart_for_secret(access_call& call, const secret_flags& flags,
                          const std::string& framework_id,
                          const std::string& path) {
  auto framework = find_framework(call.cluster, framework_id);
  if (!framework)
    return framework.error();
  services_client api{call.tool, *framework};
  auto answer = api.ask("POST", "/agora/restart" + percent_encode(path));
  if (!answer)
    return answer.error();
  std::cerr << "restarting " << printable(path) << "\n";
  if (!flags.wait)
    return {};
  auto deadline = std::chrono::steady_clock::now() + flags.wait_timeout;
  json_value last;
  auto failed
    = follow_deployment(api, call.tool, answer->deployment, deadline, last);
  return failed ? failed : await_health(api, call.tool, {path}, deadline);
}

tool_exit restart_users(access_call& call, const secret_flags& flags,
                        const session::TaskList& users) {
  // It stops at the first failure, so that a wrong value does not spread.
  for (const auto& [key, app] : outdated_apps(users))
    if (auto failed
        = key.second == flags.except
            ? status{}
            : restart_for_secret(call, flags, key.first, key.second))
      return report(
        fail(code_of(failed),
             key.second + ": " + text_of(failed)
               + ". Repeat the command to restart the remaining apps"));
  return users.truncated()
           ? report(fail(errc::limit_reached,
                         "there are too many tasks to list; repeat the command "
                         "after these restarts"))
           : tool_exit::ok;
}

void set_terminal_echo(bool is_on) {
  termios mode{};
  if (::tcgetattr(STDIN_FILENO, &mode) != 0)
    return;
  mode.c_lflag = is_on ? mode.c_lflag | ECHO : mode.c_lflag & ~ECHO;
  ::tcsetattr(STDIN_FILENO, TCSANOW, &mode);
}

void hide_typing() {
  // Not every shell turns the echo on again after Ctrl-C.
  std::signal(SIGINT, [](int number) {
    set_terminal_echo(true);
    ::_exit(128 + number);
  });
  set_terminal_echo(false);
}

std::string read_secret_value() {
  auto is_typed = ::isatty(STDIN_FILENO) != 0;
  if (is_typed) {
    hide_typing();
    std::cerr << "Type the value, then Ctrl-D twice. It is not shown, and "
                 "Enter would be part of it.\n";
  }
  // One byte more than a master takes, so that it refuses what was cut.
  std::string value((size_t{64} << 10) + 1, '\0');
  value.resize(std::fread(value.data(), 1, value.size(), stdin));
  if (is_typed)
    set_terminal_echo(true);
  return value;
}

tool_exit store_secret(access_call& call, const secret_flags& flags) {
  if (flags.source != "-")
    return report(fail(errc::invalid_config,
                       "other users can read a command line; pass the value as "
                       "standard input: agora secret set NAME < FILE"));
  if (flags.wait && !flags.restart)
    return report(fail(errc::invalid_config, "--wait needs --restart"));
  auto value = read_secret_value();
  if (std::ferror(stdin) != 0)
    return report(fail(errc::io_failed, "cannot read standard input"));
  // A forgotten redirection or a failed pipe must not replace the only copy.
  if (value.empty() && !flags.allows_empty)
    return report(
      fail(errc::invalid_config,
           flags.restart
             ? "standard input is empty; --restart needs the value too, and "
               "`agora app restart` needs none"
             : "standard input is empty; add --allow-empty if that is meant"));
  auto role = role_of_secret(call);
  auto stored = role ? change_secret(call, *role, value) : report(role.error());
  if (stored != tool_exit::ok)
    return stored;
  // Files of several lines, such as keys, are meant to end with one.
  if (!value.empty() && value.find('\n') == value.size() - 1)
    std::cerr << "agora: warning: the final newline is part of the value; "
                 "unlike echo, printf adds none\n";
  auto users = users_of_secret(call, *role);
  if (flags.restart)
    return users ? restart_users(call, flags, *users) : report(users.error());
  if (users)
    for (const auto& [key, app] : outdated_apps(*users))
      std::cerr
        << printable(key.second)
        << " still has the earlier value; --restart replaces its instances\n";
  return tool_exit::ok;
}

tool_exit remove_secret(access_call& call, const secret_flags& /*flags*/) {
  auto role = role_of_secret(call);
  auto refused = role ? check_confirmed(
                   call.tool, "Remove " + secret_title(call.with.name, *role)
                                + ", for good?")
                      : role.error();
  return refused ? report(refused) : change_secret(call, *role, std::nullopt);
}

tool_exit list_secrets(access_call& call, const secret_flags& /*flags*/) {
  return call.print(call.list(&session::ToolRequest::mutable_get_secrets),
                    secret_table);
}

} // namespace

result<std::string> role_of_secret(access_call& call) {
  auto role = call.role();
  if (!role || !role->empty())
    return role;
  auto who = uses_tls() ? own_principal(call.cluster) : session::Principal{};
  if (!who)
    return who.error();
  return who->role().empty() ? "*" : who->role();
}

status rotate_secret(access_call& call, const std::string& name,
                     const std::string& value) {
  auto role = role_of_secret(call);
  if (!role)
    return role.error();
  session::ToolRequest request;
  auto& secret = *request.mutable_set_secret();
  secret.set_role(*role);
  secret.set_name(name);
  secret.set_value(value);
  auto answer = call.cluster.ask(std::move(request));
  return answer ? status{} : answer.error();
}

std::string read_secret_line(const std::string& name) {
  std::string value;
  if (::isatty(STDIN_FILENO) == 0) {
    value = read_secret_value();
    if (!value.empty() && value.find('\n') == value.size() - 1)
      value.pop_back();
    return std::ferror(stdin) == 0 ? value : "";
  }
  hide_typing();
  std::cerr << name << " (not shown): ";
  std::getline(std::cin, value);
  set_terminal_echo(true);
  std::cerr << "\n";
  return value;
}

void add_secret_commands(command& line, const tool_settings& tool,
                         access_settings& with) {
  auto flags = std::make_shared<secret_flags>();
  auto& secret
    = line.subcommand("secret", "Keeps secrets for the tasks of a role.");
  auto add = [&](const char* name, decltype(&store_secret) run,
                 const char* help) -> command& {
    auto& cmd = secret.subcommand(name, help);
    cmd.flags_only();
    cmd.option("--role", with.role,
               "the role that is meant, in place of a tenant");
    cmd.on_run([&tool, &with, flags, run] {
      access_call call{tool, with};
      return static_cast<int>(run(call, *flags));
    });
    return cmd;
  };
  auto& set = add("set", store_secret, "Stores standard input, byte for byte.");
  set.argument("NAME", with.name, "such as db-password");
  set.argument("STDIN", flags->source,
               "only -: the value comes from standard input", false);
  set.flag("--allow-empty", flags->allows_empty, "store an empty value too");
  set.flag("--restart", flags->restart,
           "replace the instances of apps that have an earlier value");
  set.option("--except", flags->except,
             "an app that --restart leaves alone, such as /shop/db");
  set.flag("--wait", flags->wait,
           "restart one app after the other; stop at one that does not work");
  set.option("--wait-timeout", flags->wait_timeout, "for each app");
  add("list", list_secrets, "Lists the secrets, without their values.");
  add("remove", remove_secret, "Removes a secret.")
    .argument("NAME", with.name, "its name");
}

std::vector<std::string> describe_changed_secrets(services_client& api,
                                                  const tool_settings& tool,
                                                  const std::string& path) {
  if (api.framework_id().empty())
    return {};
  cluster_client cluster{tool.masters,
                         std::min(tool.timeout, answer_from_memory)};
  auto tasks
    = outdated_tasks(cluster, path.starts_with('/') ? path : "/" + path);
  std::vector<std::string> lines;
  if (tasks)
    for (const auto& [key, app] : outdated_apps(*tasks))
      if (key.first == api.framework_id())
        lines.push_back(
          key.second + " runs with an earlier value of secret "
          + join_words({app.secrets.begin(), app.secrets.end()}, ", ")
          + "; `agora app restart " + key.second + "` renews it.");
  return lines;
}

} // namespace agora
