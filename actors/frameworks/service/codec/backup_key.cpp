// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/codec/backup_key.hpp"

#include "actors/frameworks/job/schedule/schedule.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/pattern/text_pattern.hpp"

namespace agora::service {

namespace {

/// Docker's image first runs a temporary server without an address, which would
/// stop in the middle of the load. psql exits with 0 after errors, of which
/// only those about an existing role, database or schema are harmless.
constexpr const char* postgres_load_script = R"sh(
for try in $(seq 120); do
  [ -n "$(sql -Atc 'show listen_addresses' </dev/null 2>/dev/null)" ] && break
  sleep 1
done
said=$(sql -v VERBOSITY=verbose 2>&1 >/dev/null) || { echo "$said" >&2; exit 1; }
! echo "$said" | grep -E ': +[2-9FHPX][0-9A-Z]{4}: |: +0[3-9A-Z][0-9A-Z]{3}: ' |
  grep -vE ' (42710|42P04|42P06): ' >&2)sh";

void validate_backup_schedule(const Backup& rule, const std::string& path,
                              findings& found) {
  auto zone = time_zone::find(rule.timezone());
  if (!zone)
    return found.reject(path + "/timezone", text_of(zone.error()));
  if (!rule.has_schedule())
    return;
  auto times = jobs::schedule::parse_cron(rule.schedule(),
                                          jobs::cron_dialect::vixie, *zone);
  found.require(times && times->next_after(0), path + "/schedule",
                times ? "has no time in the future" : text_of(times.error()));
}

void validate_backup_trial(const App& app, const std::string& path,
                           findings& found) {
  const auto& trial = app.backup().verify();
  auto times = app.backup();
  times.set_schedule(trial.schedule());
  times.clear_timezone();
  if (trial.has_schedule())
    validate_backup_schedule(times, path, found);
  found.require(!trim_blanks(trial.command()).empty(), path + "/command",
                "must be a command that checks the restored data");
  found.require(!app.container().docker().image().empty(), path,
                "needs an app with an image: any other copy would share the "
                "machine's files and sockets with the real app");
  found.require(!app.backup().has_command()
                  || !restore_command_of(app.backup()).empty(),
                path, "needs backup.restore, which reads a dump");
  found.require(!trial.has_mem() || trial.mem() > 0, path + "/mem",
                "must be above 0");
}

std::ptrdiff_t count_saved_volumes(const App& app) {
  return app.container().volumes().size()
         + std::ssize(written_shared_volumes(app));
}

bool may_miss_volumes(const App& app) {
  return app.backup().has_command() && !app.backup().dump_suffices()
         && count_saved_volumes(app) > 1;
}

void validate_backup_form(const App& app, const std::string& path,
                          findings& found) {
  const auto& rule = app.backup();
  auto volumes = count_saved_volumes(app);
  if (!rule.has_command()) {
    found.require(volumes > 0, path,
                  "needs a command, or a persistent or writable shared "
                  "volume; name an image's VOLUME in `volumes`");
    found.require(!rule.has_restore(), path + "/restore", "needs a command");
    found.require(!rule.has_files() || rule.files() == "live"
                    || rule.files() == "stopped" || rule.files() == "snapshot",
                  path + "/files", "must be live, stopped or snapshot");
    return;
  }
  found.require(!rule.has_files(), path, "has either command or files");
  found.require(!trim_blanks(rule.command()).empty(), path + "/command",
                "must not be empty");
  if (restore_command_of(rule).empty())
    found.warn(path + "/restore",
               "`agora volume restore` needs this command, which reads a dump "
               "from standard input");
  if (volumes == 0 && app.instances() > 1)
    found.warn(path + "/command", "runs in only one of the instances");
}

} // namespace

std::map<std::string, std::string> written_shared_volumes(const App& app) {
  std::map<std::string, std::string> paths;
  for (const auto& mount : app.container().host_volumes())
    // The restore of a dump empties the volumes. The database needs its
    // configuration to load it, and the rest of a volume is not the app's.
    if (mount.has_shared() && mount.mode() != "RO"
        && !(app.backup().has_command()
             && (mount.has_copy() || mount.has_sub_path())))
      paths.emplace(mount.shared(), mount.container_path());
  return paths;
}

std::string restore_command_of(const Backup& rule) {
  static const auto is_plain_dump = *compile_pattern(
    R"(([\w./-]*/)?pg_dumpall( +(-[Uhp] *|--(username|host|port)[ =])[\w./"'${}-]+)*)");
  std::string command{trim_blanks(rule.command())};
  if (rule.has_restore() || !is_plain_dump(command))
    return std::string{trim_blanks(rule.restore())};
  constexpr std::string_view program = "pg_dumpall";
  command.replace(command.find(program), program.size(), "psql");
  return "sql() { " + command + " -Xw -d postgres \"$@\"; }"
         + postgres_load_script;
}

void warn_of_blank_dump(const json_value& backup, const std::string& path,
                        findings& found) {
  if (backup["command"].is_null() && backup["files"].is_null()
      && std::ranges::count(backup.members(), "command",
                            &json_object::value_type::first)
           > 0)
    found.warn(path + "/command",
               "has no value, so the files are backed up in place of a dump");
}

void validate_dump_coverage(const App& app, const App* updated,
                            const std::string& path, findings& found) {
  found.require(!may_miss_volumes(app)
                  || (updated != nullptr && may_miss_volumes(*updated)),
                path + "/backup/command",
                "saves only its output, and a restore empties all of the "
                "app's writable volumes; remove it to save their files, or "
                "add dumpSuffices: true");
}

void validate_backup(const App& app, const std::string& path, findings& found) {
  constexpr size_t app_id_bytes = 140;
  constexpr uint32_t keep_limit = 10'000;
  constexpr double least_mem = 128;
  const auto& rule = app.backup();
  found.require(
    !app.daemon() && !app.has_failover() && !app.has_executor(), path,
    "is not supported for a daemon app, a framework or an executor");
  found.require(app.id().size() <= app_id_bytes, path,
                "needs an id of at most 140 bytes");
  found.require(is_token(rule.to(), "._-", backup_jobs::repository_name_bytes),
                path + "/to",
                "must be a name that `agora repository add` has given");
  found.require(rule.keep() >= 1 && rule.keep() <= keep_limit, path + "/keep",
                "must be from 1 to 10000");
  found.require(rule.mem() >= least_mem, path + "/mem", "must be at least 128");
  found.require(rule.timeout_seconds() >= 1, path + "/timeoutSeconds",
                "must be at least 1");
  validate_backup_schedule(rule, path, found);
  validate_backup_form(app, path, found);
  if (rule.has_verify())
    validate_backup_trial(app, path + "/verify", found);
}

} // namespace agora::service
