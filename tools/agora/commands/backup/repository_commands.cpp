// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/backup/repository_flags.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/contract/release.hpp"
#include "tools/agora/commands/backup/backup_commands.hpp"
#include "tools/agora/commands/secret_commands.hpp"
#include "tools/agora/output/access_views.hpp"

namespace agora {

namespace {

struct repository_flags : access_settings {
  /// The password, the keys and the certificate are the names of their files.
  volume::Repository given;
  bool replaces = false;
};

result<session::AccessRecords> stored_repositories(access_call& call) {
  auto all = call.list(&session::ToolRequest::mutable_get_secrets);
  const std::string_view prefix = backup_jobs::secret_prefix;
  if (all)
    for (auto& one : std::exchange(*all->mutable_records(), {}))
      if (one.secret().name().starts_with(prefix)) {
        one.mutable_secret()->mutable_name()->erase(0, prefix.size());
        *all->add_records() = std::move(one);
      }
  return all;
}

/// Without a value, it removes the repository.
tool_exit store_repository(access_call& call, const repository_flags& flags,
                           const std::optional<std::string>& value) {
  auto role = role_of_secret(call);
  auto all = role ? stored_repositories(call) : role.error();
  if (!all)
    return report(all.error());
  auto subject = "repository " + flags.name + " of role " + *role;
  static_assert(this_release == 25, "later masters refuse this themselves");
  for (const auto& one : all->records())
    if (value && !flags.replaces && one.secret().role() == *role
        && one.secret().name() == flags.name)
      return report(fail(errc::conflict, subject + " exists; use --replace"));
  session::ToolRequest request;
  auto& secret = *request.mutable_set_secret();
  secret.set_role(*role);
  secret.set_name(backup_jobs::secret_prefix + flags.name);
  if (value)
    secret.set_value(*value);
  auto done = subject
              + (value ? " is stored; `agora volume backup APP` tests it. "
                         "Keep its password outside of this cluster too"
                       : " is removed; its backups stay, and apps that name it "
                         "get no new ones");
  return value && !flags.replaces ? call.change(std::move(request), done)
                                  : call.force(std::move(request), done);
}

tool_exit add_repository(access_call& call, const repository_flags& flags) {
  if (!is_token(flags.name, "._-", backup_jobs::repository_name_bytes))
    return report(
      fail(errc::invalid_config, "NAME has up to 64 letters, digits and ._-"));
  auto secret = read_repository_options(flags.given);
  return secret ? store_repository(call, flags, *secret)
                : report(fail(errc::invalid_config, text_of(secret.error())));
}

tool_exit remove_repository(access_call& call, const repository_flags& flags) {
  auto refused = check_confirmed(call.tool, "Forget repository " + flags.name
                                              + " with its password?");
  return refused ? report(refused)
                 : store_repository(call, flags, std::nullopt);
}

tool_exit list_repositories(access_call& call,
                            const repository_flags& /*flags*/) {
  return call.print(stored_repositories(call), secret_table);
}

} // namespace

void add_repository_commands(command& line, const tool_settings& tool) {
  auto flags = std::make_shared<repository_flags>();
  auto& group
    = line.subcommand("repository", "Names the places for backups of volumes.");
  auto declare = [&](const char* name, decltype(&add_repository) run,
                     const char* help) -> command& {
    auto& cmd = group.subcommand(name, help);
    cmd.flags_only();
    cmd.option("--role", flags->role,
               "the role that is meant, in place of a tenant");
    cmd.on_run([&tool, flags, run] {
      access_call call{tool, *flags};
      return static_cast<int>(run(call, *flags));
    });
    return cmd;
  };
  auto& given = flags->given;
  auto& add
    = declare("add", add_repository,
              "Stores the address and the keys of a restic repository.");
  add.argument("NAME", flags->name, "for `backup.to` of apps");
  add.argument("URL", *given.mutable_url(),
               "/PATH, sftp:USER@HOST:PATH or s3:https://HOST/BUCKET");
  add_repository_options(add, given);
  add.flag("--replace", flags->replaces, "overwrite the one of this name");
  declare("list", list_repositories, "Lists the repositories' names.");
  declare("remove", remove_repository,
          "Forgets a repository, and deletes no backup.")
    .argument("NAME", flags->name, "its name");
}

} // namespace agora
