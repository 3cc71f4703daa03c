// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/backup/backup_commands.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/backup/restore_choice.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/node/command_line.hpp"
#include "tools/agora/commands/backup/lost_volumes.hpp"
#include "tools/agora/commands/backup/restore_command.hpp"
#include "tools/agora/output/human.hpp"
#include "tools/agora/output/table.hpp"

#include <iostream>

namespace agora {

namespace {

std::string trial_of_backup(const volume::Backup& one) {
  if (!one.has_tried_seconds())
    return "never";
  return (one.has_passed() ? "passed " : "failed ")
         + human_time(one.tried_seconds() * std::nano::den);
}

const char* doubt_of_backup(const volume::Backup& one) {
  if (one.is_suspect())
    return one.bytes() == 0 ? "empty" : "far smaller";
  if (one.form() == "live")
    return "may be inconsistent";
  return one.has_unchecked_pipe() ? "pipe not checked" : "";
}

tool_exit show_backups(job_invocation& call, const backup_flags& flags,
                       const json_array& /*jobs*/) {
  auto list = read_backups(call, flags, call.app.instance);
  if (!list || call.tool.json())
    return list ? print_json(*list) : report(list.error());
  table out{{{"ID"},
             {"TIME"},
             {"INSTANCE"},
             {"FORM"},
             {"SIZE", true},
             {"LINEAGE"},
             {"ORIGIN"},
             {"TRIED"},
             {"NOTE"}}};
  for (const auto& one : list->backups())
    out.add(
      {short_backup_id(one), time_of_backup(one), one.instance(), one.form(),
       one.has_bytes() ? human_mib(static_cast<double>(one.bytes()) / (1 << 20))
                       : "-",
       one.lineage(), one.has_host() ? one.host() : "-", trial_of_backup(one),
       doubt_of_backup(one)});
  return print_text(
    out.empty() ? "no backups; --from lists those of another or an earlier id\n"
                : out.render(style_of(call.tool).colour));
}

/// One after the other, because a backup may stop its instance.
/// @param done What is printed before the instance's number.
tool_exit run_for_instances(job_invocation& call, const json_array& jobs,
                            const char* name, const json_object& parameters,
                            const char* done) {
  auto worst = tool_exit::ok;
  json_array runs;
  for (const auto& job : jobs) {
    const auto& instance = job["backup"]["instance"].text();
    auto run = await_run_end(
      call, start_run(call, backup_jobs::id_of(call.app.id, name, instance),
                      parameters));
    if (auto said = run ? output_of_run(call, *run) : run.error())
      for (const auto& line : split_words(*said, "\n"))
        std::cerr << "warning: " << printable(line) << '\n';
    if (!run)
      worst = report(run.error());
    else if (call.tool.json())
      runs.push_back(*run);
    else
      print_text(done + printable(instance) + " of " + call.app.id + "\n");
  }
  return call.tool.json()
           ? std::max(worst, print_json(json_object{{"runs", runs}}))
           : worst;
}

tool_exit back_up_volumes(job_invocation& call, const backup_flags& flags,
                          const json_array& jobs) {
  return run_for_instances(call, jobs, backup_jobs::backup,
                           flags.accept ? json_object{{"ACCEPT", "yes"}}
                                        : json_object{},
                           "backed up instance ");
}

tool_exit try_backups(job_invocation& call, const backup_flags& flags,
                      const json_array& jobs) {
  if (auto app = call.api.get("/v2/apps" + call.app.id + "?embed=agora");
      app && (*app)["app"]["backup"]["verify"].is_null())
    return report(
      fail(errc::conflict,
           "give " + call.app.id
             + " a command that checks its data, in backup.verify.command"));
  json_object parameters;
  if (!flags.backup.empty()) {
    auto list = read_backups(call, flags, "");
    auto chosen
      = list ? choose_backup(*list, {{}, {}, flags.backup}, name_of_backup)
             : list.error();
    if (!chosen)
      return report(fail(code_of(chosen.error()),
                         call.app.id + ": " + text_of(chosen.error())));
    parameters.emplace_back("BACKUP", chosen->id());
  }
  return run_for_instances(call, jobs, backup_jobs::verify, parameters,
                           "the backup has passed its trial for instance ");
}

status check_backup_flags(const backup_flags& flags) {
  auto bad = [](const char* text) {
    return fail(errc::invalid_config, text);
  };
  auto names_more = !(flags.from + flags.backup + flags.to).empty();
  if (flags.all == !flags.app.id.empty())
    return bad("name either an app, or --all");
  if (flags.all
      && (names_more || flags.undo
          || !(flags.app.instance + flags.app.services).empty()))
    return bad("--all goes only with --at and --dry-run");
  if (flags.undo && (names_more || !flags.at.empty()))
    return bad(
      "--undo takes no backup, and returns to the agent that has the old data");
  return flags.undo || flags.restore.empty() ? status{}
                                             : bad("--restore needs --undo");
}

tool_exit run_backup_command(const tool_settings& tool, backup_flags& flags,
                             decltype(&show_backups) run) {
  if (auto bad = check_backup_flags(flags))
    return report(bad);
  if (flags.all)
    return restore_all(tool, flags);
  auto id = service::resolve_id(flags.app.id);
  auto from = flags.from.empty() ? id : service::resolve_id(flags.from);
  if (!id || !from)
    return report(fail(errc::invalid_config, "an app's id is like /shop/db"));
  flags.app.id = *id;
  flags.from = *from;
  job_invocation call{tool, flags.app, flags.job};
  auto jobs = find_backup_jobs(call);
  return jobs ? run(call, flags, *jobs) : report(jobs.error());
}

} // namespace

void add_backup_commands(command& volume, const tool_settings& tool) {
  auto flags = std::make_shared<backup_flags>();
  auto declare = [&](const char* name, decltype(&show_backups) run,
                     const char* help) -> command& {
    auto& cmd = volume.subcommand(name, help);
    cmd.option("--services", flags->app.services,
               "the service framework's name or URL");
    cmd.flags_only();
    cmd.argument("APP", flags->app.id, "an app with `backup`",
                 run != restore_volumes);
    cmd.option("--instance", flags->app.instance, "its number, from 0");
    cmd.option("--wait-timeout", flags->job.wait_timeout,
               "stop waiting after this long; the job goes on");
    cmd.on_run([&tool, flags, run] {
      return static_cast<int>(run_backup_command(tool, *flags, run));
    });
    return cmd;
  };
  declare("backup", back_up_volumes, "Backs up an app's data now.")
    .flag("--accept", flags->accept,
          "count it as good, even if it is empty or far smaller than the last");
  declare("verify", try_backups,
          "Tries an app's newest backup in a scratch copy.")
    .option("--backup", flags->backup, "the backup with this id");
  auto& list = declare("backups", show_backups, "Lists an app's backups.");
  auto& restore = declare("restore", restore_volumes,
                          "Replaces an app's data with a backup.");
  for (auto* cmd : {&list, &restore})
    cmd->option("--from", flags->from,
                "the app whose backups are meant, if it is another");
  restore.option("--at", flags->at,
                 "the last backup up to this time, such as 'yesterday 03:00'");
  restore.option("--backup", flags->backup, "the backup with this id");
  restore.option("--to", flags->to, "the agent for the new volumes");
  restore.flag("--dry-run", flags->app.dry_run,
               "only check, and say which backup it takes");
  restore.flag("--all", flags->all,
               "every app that awaits its data, and no other");
  restore.flag("--undo", flags->undo,
               "bring back the data that the last restore has replaced");
  restore.option("--restore", flags->restore,
                 "with --undo: the id that an earlier restore has printed");
  auto& forget = volume.subcommand(
    "forget", "Lets a volume whose data is lost start empty.");
  forget.flags_only();
  forget.argument("NAME", flags->app.id,
                  "an app, or a volume that awaits its data");
  forget.flag("--dry-run", flags->app.dry_run, "only name the volumes");
  forget.on_run([&tool, flags] {
    return static_cast<int>(forget_lost_data(tool, *flags));
  });
}

} // namespace agora
