// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/backup/lineage_policy.hpp"

#include "runtime/contract/backup_jobs.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace agora {

namespace {

std::set<std::string> identities_in(const tagged_backup& backup) {
  std::set<std::string> ids;
  for (const auto& [name, id] : backup.summary.data_ids())
    ids.insert(id);
  return ids;
}

bool is_adopted_data(const std::string& id) {
  return id.starts_with(backup_jobs::adopted_prefix);
}

/// @param newest_first The backups of one lineage.
void add_expired(const std::vector<const tagged_backup*>& newest_first,
                 std::vector<std::string>& ids) {
  const auto keep = newest_first.front()->keep;
  uint64_t good = 0;
  uint64_t doubtful = 0;
  auto has_passed = false;
  for (const auto* one : newest_first) {
    const auto& summary = one->summary;
    // It may be the last one that can be restored.
    auto is_last_proven = one->is_proven && !std::exchange(has_passed, true);
    auto stays = good < keep && (is_suspect(*one) ? doubtful : good)++ < keep;
    if (stays || is_last_proven || keep == 0)
      continue;
    ids.push_back(summary.id());
    if (!one->seal.empty())
      ids.push_back(one->seal);
    ids.insert(ids.end(), one->trials.begin(), one->trials.end());
  }
}

} // namespace

std::string join_lineage(tagged_backup& own, const tagged_backups& all) {
  constexpr auto mark = backup_jobs::new_lineage_mark;
  constexpr size_t suffix_bytes = 8;
  auto& lineage = *own.summary.mutable_lineage();
  auto is_first = lineage.ends_with(mark);
  lineage.erase(lineage.find_last_not_of(mark) + 1);
  auto ids = identities_in(own);
  const tagged_backup* last = nullptr;
  // The successors of the lineage "a" are "a+...".
  for (auto one = all.rbegin(); one != all.rend(); ++one) {
    if (!(lineage_key(*one) + mark).starts_with(lineage_key(own) + mark))
      continue;
    last = last != nullptr ? last : &*one;
    auto theirs = identities_in(*one);
    if (theirs.empty() ? !is_first && std::ranges::all_of(ids, is_adopted_data)
                       : std::ranges::includes(ids, theirs)) {
      lineage = one->summary.lineage();
      return one->summary.id();
    }
  }
  // Two copies of a cluster may follow the same backup, but not with the same
  // data.
  if (last != nullptr)
    lineage += mark + last->summary.id().substr(0, suffix_bytes)
               + (ids.empty() ? "" : ids.begin()->substr(0, suffix_bytes));
  return {};
}

uint64_t least_size(const tagged_backup& own, const tagged_backups& all) {
  // A few lines of settings halve easily.
  constexpr uint64_t small_bytes = 2048;
  for (auto one = all.rbegin(); one != all.rend(); ++one)
    if (auto bytes = one->summary.bytes(); lineage_key(*one) == lineage_key(own)
                                           && one->summary.has_bytes()
                                           && !is_suspect(*one))
      return bytes < small_bytes ? std::min<uint64_t>(bytes, 1) : bytes / 2;
  return 1;
}

std::vector<std::string> expired_backups(const tagged_backups& all) {
  std::map<std::string, std::vector<const tagged_backup*>> lineages;
  for (auto one = all.rbegin(); one != all.rend(); ++one)
    lineages[lineage_key(*one)].push_back(&*one);
  std::vector<std::string> ids;
  for (const auto& [key, backups] : lineages)
    add_expired(backups, ids);
  return ids;
}

} // namespace agora
