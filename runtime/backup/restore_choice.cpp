// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/backup/restore_choice.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"

#include <algorithm>

namespace agora {

namespace {

/// The name under which the backup has this volume's data; empty if it has not.
std::string name_of_data(const volume::Backup& backup,
                         const restore_target& volume) {
  for (const auto& [name, id] : backup.data_ids())
    if (backup_jobs::find_identity(volume.data_id, id) != std::string::npos)
      return name;
  return {};
}

/// Whether its data is older than identities.
bool has_adopted_data(const volume::Backup& backup) {
  return backup.data_ids().empty()
         || std::ranges::any_of(backup.data_ids(), [](const auto& entry) {
              return entry.second.starts_with(backup_jobs::adopted_prefix);
            });
}

} // namespace

bool is_of_lineage(const volume::Backup& backup, const std::string& lineage) {
  constexpr auto mark = backup_jobs::new_lineage_mark;
  return (backup.lineage() + mark).starts_with(lineage + mark);
}

size_t kinship_of(const volume::Backup& backup, const restore_wish& wish) {
  // A copy of the cluster has the job's lineage too, but never adopted data.
  size_t best
    = is_of_lineage(backup, wish.lineage) && has_adopted_data(backup) ? 1 : 0;
  for (size_t i = 0; i < wish.reservations.size(); ++i)
    if (is_of_lineage(backup, wish.reservations[i]))
      best = i + 1;
  for (const auto& one : wish.volumes)
    for (const auto& [name, id] : backup.data_ids())
      best = std::max(best, std::string::npos
                              - backup_jobs::find_identity(one.data_id, id));
  return best;
}

result<volume::Backup>
choose_backup(const volume::BackupList& list, const restore_wish& wish,
              const std::function<std::string(const volume::Backup&)>& name_of,
              std::string* warning) {
  const volume::Backup* chosen = nullptr;
  const volume::Backup* earlier = nullptr;
  const volume::Backup* good = nullptr;
  const volume::Backup* newest = nullptr;
  const volume::Backup* first_own = nullptr;
  for (const auto& one : list.backups()) {
    if (first_own == nullptr && kinship_of(one, wish) > 0)
      first_own = &one;
    if (one.seconds() > wish.until.value_or(INT64_MAX)
        || !one.id().starts_with(wish.backup))
      continue;
    if (chosen != nullptr && !wish.backup.empty())
      return fail(errc::invalid_config, "--backup: several ids begin so");
    newest = &one;
    if (chosen != nullptr && kinship_of(one, wish) < kinship_of(*chosen, wish))
      continue;
    if (chosen != nullptr && chosen->lineage() != one.lineage())
      earlier = chosen;
    chosen = &one;
    good = one.is_suspect() ? good : chosen;
  }
  if (chosen == nullptr)
    return fail(errc::not_found, list.backups().empty()
                                   ? "has no backups"
                                   : "has no such backup; the oldest is "
                                       + name_of(list.backups(0)));
  if (good != chosen && wish.backup.empty())
    return fail(errc::conflict,
                "choose with --backup: " + name_of(*chosen)
                  + " is empty or far smaller than "
                  + (good != nullptr ? name_of(*good) : "an earlier one"));
  if (chosen->has_tried_seconds() && !chosen->has_passed()
      && wish.backup.empty())
    return fail(errc::conflict, "choose with --backup: " + name_of(*chosen)
                                  + " has failed its last trial");
  // On a new cluster, the newest may be that of the empty app. Data that was
  // lost is known not to be.
  auto is_awaited
    = kinship_of(*chosen, wish) > 0
      && !std::ranges::all_of(wish.volumes, &restore_target::has_data);
  if (newest != chosen) {
    auto both = name_of(*chosen) + " is the last of the app's own data, and "
                + name_of(*newest)
                + " is newer, from a copy or another cluster";
    if (!is_awaited)
      return fail(errc::conflict, "choose with --backup: " + both);
    if (warning != nullptr)
      *warning = both;
  }
  if (earlier != nullptr && !wish.until && !is_awaited)
    return fail(errc::conflict,
                "choose with --backup: " + name_of(*earlier)
                  + " is the last before the app got other data, and "
                  + name_of(*chosen) + " is the newest");
  // A rehearsal's backups outlast the app's own, which `keep` removes.
  if (first_own != nullptr && wish.backup.empty()
      && kinship_of(*chosen, wish) == 0)
    return fail(
      errc::conflict,
      "choose with --backup: " + name_of(*chosen)
        + " is of earlier data, a copy or another cluster; the oldest "
          "of the app's own data is "
        + name_of(*first_own));
  return *chosen;
}

result<std::map<std::string, std::string>>
match_volumes(const volume::Backup& backup, std::vector<restore_target> volumes,
              bool has_same_order) {
  std::vector<std::string> left{backup.volumes().begin(),
                                backup.volumes().end()};
  std::map<std::string, std::string> sources;
  auto take = [&](const restore_target& one, const std::string& name) {
    return std::erase(left, name) > 0
           && sources.emplace(one.persistence_id, name).second;
  };
  if (has_same_order) {
    for (int i = 0; i < backup.volumes_size() && i < std::ssize(volumes); ++i)
      take(volumes[i], backup.volumes(i));
    return sources;
  }
  // The identity comes first, because a path may have changed.
  std::erase_if(volumes, [&](const auto& one) {
    return take(one, name_of_data(backup, one));
  });
  std::erase_if(volumes, [&](const auto& one) {
    return take(one, one.name);
  });
  if (volumes.size() == 1 && left.size() == 1
      && (sources.empty() || !volumes[0].has_data))
    sources[volumes[0].persistence_id] = left[0];
  else if (!volumes.empty() && !left.empty())
    return fail(errc::conflict,
                "the backup has no volume " + volumes[0].name + ", only "
                  + join_words(left, ", ")
                  + "; give the app's volumes those paths for the restore");
  return sources;
}

} // namespace agora
