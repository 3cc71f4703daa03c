// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "restore_planner.hpp"

#include <algorithm>

namespace postgres {

namespace {

status outside_of_archive(const std::string& id, moment first, moment last) {
  return fail(errc::conflict, "That time is outside of the archive of " + id
                                + ", which reaches from " + time_text(first)
                                + " to " + time_text(last));
}

/// From the members that a replacement has retired since.
result<database> plan_earlier_restore(const database& source, moment at) {
  const auto* period = &source.earlier.front();
  for (const auto& candidate : source.earlier)
    if (candidate["since"].number() <= at)
      period = &candidate;
  const auto& archive = (*period)["archive"];
  auto first
    = std::max(archive["firstBackup"].number(), (*period)["since"].number());
  if (archive["firstBackup"].number() == 0)
    return fail(errc::conflict, source.id + " had no backup at that time");
  if (at < first || at > archive["archivedAt"].number())
    return outside_of_archive(source.id + " before its replacement", first,
                              archive["archivedAt"].number());
  auto wanted = source.wanted;
  // Only its own major version opens that backup.
  if ((*period)["wanted"]["version"].number() != wanted["version"].number())
    wanted = (*period)["wanted"];
  return database{
    .id = source.id,
    .wanted = std::move(wanted),
    .origin
    = json_object{{"scope", (*period)["scope"]}, {"at", at}, {"mayEnd", true}}};
}

} // namespace

result<database> plan_restore(const database_handler& source,
                              const json_value& at, bool is_lost, moment now) {
  const auto& db = source.db;
  if (!at.is_null() && at.number() < db.serves_since && !db.earlier.empty())
    return plan_earlier_restore(db, at.number());
  auto first = db.archive["firstBackup"].number();
  if (first == 0)
    return fail(errc::conflict, db.id + " has no backup");
  auto is_alive = !db.is_deleted && source.primary();
  if (at.is_null() && !is_alive && !is_lost && !db.is_deleted)
    return fail(errc::conflict,
                db.id
                  + " has no primary now, so its archive may lack the last "
                    "commits; try again, or give --lost or --at");
  auto last
    = is_alive ? std::max(now, first) : db.archive["archivedAt"].number();
  // Without a target, a broken archive would silently give older rows.
  auto target = at.is_null() && is_alive ? json_value{last} : at;
  if (!target.is_null()
      && !(target.number() >= first && target.number() <= last))
    return outside_of_archive(db.id, first, last);
  return database{
    .id = db.id,
    .wanted = db.wanted,
    .origin
    = json_object{{"scope", db.scope}, {"at", target}, {"mayEnd", !is_alive}},
    .awaits_source = is_alive};
}

} // namespace postgres
