// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/backup/backup_search.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/history_report/typed_time.hpp"
#include "tools/agora/commands/volume/volume_requests.hpp"
#include "tools/agora/commands/volume/volume_transfers.hpp"

namespace agora {

namespace {

/// The last second at which the wanted backup may have begun.
result<int64_t> latest_start(const std::string& at) {
  if (at.empty())
    return INT64_MAX;
  auto zone = time_zone::find(history::local_zone_name());
  const std::chrono::nanoseconds now
    = std::chrono::system_clock::now().time_since_epoch();
  auto ns
    = zone ? history::parse_typed_time(at, *zone, now.count()) : zone.error();
  if (!ns)
    return fail(errc::invalid_config, "--at: " + text_of(ns.error()));
  // "03:00" means the backup that was planned for then, and began just after.
  auto seconds = *ns / std::nano::den;
  auto has_seconds = seconds % 60 != 0 || std::ranges::count(at, ':') > 1;
  return has_seconds ? seconds : seconds + 59;
}

/// Also knows the data of lost volumes that were not created again, as in a
/// dry run.
result<restore_wish> load_wish(cluster_client& masters, const std::string& app,
                               const json_value& data) {
  auto volumes = list_volumes(masters);
  auto transfers = volumes ? list_transfers(masters) : volumes.error();
  if (!transfers)
    return transfers.error();
  auto wish = wish_of_instance(app, data, *volumes);
  for (auto& own : wish.volumes)
    for (const auto& lost : transfers->lost_data())
      if (own.data_id.empty() && lost.id() == own.persistence_id
          && lost.role() == data["role"].text())
        own.data_id = lost.data_id();
  return wish;
}

/// By these, a renamed app finds the backups of its earlier ids.
std::string names_of_data(const restore_wish& wish) {
  auto names = wish.reservations;
  for (const auto& one : wish.volumes)
    names.push_back(one.data_id);
  return join_words(names, " ");
}

} // namespace

result<volume::Backup> search_backup(job_invocation& call,
                                     cluster_client& masters,
                                     const backup_flags& flags,
                                     const json_value& data,
                                     std::string& warning) {
  auto until = latest_start(flags.at);
  if (!until)
    return until.error();
  // With --from, only that app can tell its backups from a rehearsal's.
  const auto& instance = data["instance"].text();
  auto job = flags.from == call.app.id
               ? json_value{}
               : call.api.get("/agora/jobs"
                              + backup_jobs::id_of(
                                flags.from, backup_jobs::backup, instance));
  if (!job && code_of(job.error()) != errc::not_found)
    return job.error();
  auto has_source = job && !(*job)["backup"].is_null();
  auto wish = has_source ? load_wish(masters, flags.from, (*job)["backup"])
                         : load_wish(masters, call.app.id, data);
  if (!wish)
    return wish.error();
  wish->backup = flags.backup;
  if (!flags.at.empty())
    wish->until = *until;
  auto read = [&](const std::string& names) {
    return read_backups(call, flags, flags.backup.empty() ? instance : "",
                        names);
  };
  auto fits = [&](const volume::Backup& one) {
    return flags.backup.empty()
             ? one.seconds() <= *until && kinship_of(one, *wish) > 0
             : one.id().starts_with(flags.backup);
  };
  auto kin
    = has_source || flags.from == call.app.id ? names_of_data(*wish) : "";
  auto all = read(kin);
  if (!all)
    return all.error();
  // Another app may back up a shared volume too, and in another form. So the
  // backups under this id come first.
  auto has_other_jobs
    = wish->reservations.empty() && !kin.empty()
      && !std::ranges::all_of(all->backups(), [&](const auto& one) {
           return is_of_lineage(one, wish->lineage);
         });
  auto own = has_other_jobs ? read("") : all;
  if (!own)
    return own.error();
  const auto& offered = std::ranges::any_of(own->backups(), fits) ? *own : *all;
  auto chosen = choose_backup(offered, *wish, name_of_backup, &warning);
  // An app that was renamed and renamed back has its last backups there.
  for (int i = all->backups_size() - 1; i >= 0; --i)
    if (const auto& backup = all->backups(i);
        chosen && fits(backup) && !backup.is_suspect()
        && backup.seconds() > chosen->seconds()
        && std::ranges::count(offered.backups(), backup.id(),
                              &volume::Backup::id)
             == 0)
      return fail(errc::already_exists,
                  "choose with --backup: " + name_of_backup(*chosen)
                    + " is the app's last, and " + name_of_backup(backup)
                    + " of the same data is newer, under another app's id");
  if (!chosen && code_of(chosen.error()) == errc::not_found)
    return fail(errc::not_found, flags.from + " " + text_of(chosen.error()));
  return chosen;
}

} // namespace agora
