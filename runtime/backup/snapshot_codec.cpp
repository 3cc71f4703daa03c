// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/backup/snapshot_codec.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/calendar/utc_time.hpp"
#include "runtime/json/json_value.hpp"

#include <climits>
#include <cstdlib>
#include <map>
#include <set>

namespace agora {

namespace {

/// By their names. Of several with one name, it has the last.
std::map<std::string, std::string> tags_in(const json_value& snapshot) {
  std::map<std::string, std::string> tags;
  for (const auto& tag : snapshot["tags"].items()) {
    auto equals = tag.text().find('=');
    tags[tag.text().substr(0, equals)] = tag.text().substr(equals + 1);
  }
  return tags;
}

} // namespace

tagged_backup backup_of(const v1::VolumeWork& work) {
  tagged_backup made{{}, work.tenant(), work.app(), work.keep()};
  made.summary.set_instance(work.instance());
  made.summary.set_lineage(work.lineage());
  made.summary.set_form(ascii_lower(v1::VolumeWork::Form_Name(work.form())));
  if (work.form() != v1::VolumeWork::COMMAND)
    for (const auto& one : work.volumes())
      made.summary.add_volumes(one.name());
  return made;
}

std::string lineage_key(const tagged_backup& backup) {
  return "tenant=" + backup.tenant + ",app=" + backup.app + ",instance="
         + backup.summary.instance() + ",lineage=" + backup.summary.lineage();
}

std::string tags_of(const tagged_backup& backup) {
  auto tags = "agora=1,run=" + backup.run + "," + lineage_key(backup) + ",form="
              + backup.summary.form() + ",keep=" + std::to_string(backup.keep);
  if (backup.summary.has_bytes())
    tags += ",bytes=" + std::to_string(backup.summary.bytes());
  for (const auto& name : backup.summary.volumes())
    tags += ",volume=" + name;
  for (const auto& [name, id] : backup.summary.data_ids())
    tags.append(",data=").append(name).append(":").append(id);
  if (is_token(backup.summary.host(), "-_.", HOST_NAME_MAX))
    tags += ",host=" + backup.summary.host();
  tags += ",least=" + std::to_string(backup.least_bytes);
  return tags;
}

result<tagged_backups> read_snapshots(std::string_view json,
                                      tagged_backups& unsealed) {
  auto list = parse_json(json, {.values = json.size()});
  if (!list)
    return list.error();
  std::multimap<std::chrono::milliseconds, tagged_backup> by_time;
  std::multimap<std::chrono::milliseconds, std::map<std::string, std::string>>
    trials;
  // Their ids, by the run that they seal.
  std::map<std::string, std::string> seals;
  for (const auto& snapshot : list->items()) {
    volume::Backup one;
    auto tags = tags_in(snapshot);
    for (const auto& tag : snapshot["tags"].items()) {
      if (tag.text().starts_with("volume="))
        one.add_volumes(tag.text().substr(tag.text().find('=') + 1));
      if (auto parts = split_words(tag.text(), "=:");
          parts.size() == 3 && parts[0] == "data")
        (*one.mutable_data_ids())[parts[1]] = parts[2];
    }
    auto time = parse_utc(snapshot["time"].text());
    tags["id"] = snapshot["id"].text();
    if (tags["agora"] == "trial" && time)
      trials.emplace(*time, tags);
    if (tags["agora"] == "seal")
      seals[tags["of"]] = tags["id"];
    if (tags["agora"] != "1" || !time)
      continue;
    one.set_id(tags["id"]);
    one.set_seconds(time->count() / 1000);
    one.set_instance(tags["instance"]);
    one.set_lineage(tags["lineage"]);
    one.set_form(tags["form"]);
    if (tags.contains("host"))
      one.set_host(tags["host"]);
    if (tags["pipe"] == "unchecked")
      one.set_has_unchecked_pipe(true);
    // A dump's size is not known when its tags are set. Newer restics store it.
    if (const auto& bytes = snapshot["summary"]["total_bytes_processed"];
        bytes.is<double>())
      tags["bytes"] = to_json(bytes);
    if (tags.contains("bytes"))
      one.set_bytes(std::strtoull(tags["bytes"].c_str(), nullptr, 10));
    tagged_backup backup{one, tags["tenant"], tags["app"],
                         std::strtoull(tags["keep"].c_str(), nullptr, 10),
                         std::strtoull(tags["least"].c_str(), nullptr, 10)};
    backup.run = tags["run"];
    by_time.emplace(*time, std::move(backup));
  }
  tagged_backups all;
  unsealed.clear();
  for (auto& [time, backup] : by_time) {
    backup.seal = seals[backup.run];
    auto lacks_seal = !backup.run.empty() && backup.seal.empty();
    (lacks_seal ? unsealed : all).push_back(std::move(backup));
  }
  for (auto& [time, tags] : trials)
    for (auto& one : all)
      if (one.summary.id() == tags["of"]) {
        one.trials.push_back(tags["id"]);
        one.summary.set_tried_seconds(time.count() / 1000);
        one.summary.set_has_passed(tags["result"] == "passed");
        one.is_proven |= one.summary.has_passed();
      }
  return all;
}

std::vector<std::string>
find_stray_seals(std::string_view json,
                 std::chrono::system_clock::time_point before) {
  auto list = parse_json(json, {.values = json.size()});
  if (!list)
    return {};
  std::set<std::string> runs;
  std::multimap<std::string, std::string> seals;
  for (const auto& snapshot : list->items()) {
    auto tags = tags_in(snapshot);
    runs.insert(tags["run"]);
    if (auto time = parse_utc(snapshot["time"].text());
        tags["agora"] == "seal" && time && *time < before.time_since_epoch())
      seals.emplace(tags["of"], snapshot["id"].text());
  }
  std::vector<std::string> ids;
  for (const auto& [run, id] : seals)
    if (!runs.contains(run))
      ids.push_back(id);
  return ids;
}

std::string trial_tags(const std::string& backup, bool has_passed) {
  return "agora=trial,of=" + backup
         + ",result=" + (has_passed ? "passed" : "failed");
}

std::string seal_tags(const tagged_backup& backup) {
  return "agora=seal,of=" + backup.run;
}

status read_dump_sizes(std::string_view json, tagged_backups& all) {
  auto list = parse_json(json, {.values = json.size()});
  if (!list)
    return list.error();
  std::map<std::string, uint64_t> sizes;
  for (const auto& found : list->items())
    for (const auto& file : found["matches"].items())
      sizes[found["snapshot"].text()]
        = static_cast<uint64_t>(file["size"].number());
  // Of a backup that was just made, only the start of the id is known.
  for (auto& one : all)
    if (auto found = sizes.lower_bound(one.summary.id());
        found != sizes.end() && found->first.starts_with(one.summary.id()))
      one.summary.set_bytes(found->second);
  return {};
}

} // namespace agora
