// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "replacement_table.hpp"

#include <algorithm>

namespace postgres {

status replacement_table::load(const std::string& value) {
  auto stored = parse_json(value);
  if (!stored)
    return stored.error();
  all_[(*stored)["id"].text()] = std::make_shared<replacement>(
    cluster_, table_, replacement_record::decode(*stored));
  return {};
}

void replacement_table::review() {
  for (const auto& entry : all_)
    entry.second->review();
}

replacement* replacement_table::of(const std::string& id) const {
  auto found = all_.find(id);
  return found != all_.end() ? found->second.get() : nullptr;
}

bool replacement_table::pauses_writes() const {
  return std::ranges::any_of(all_, [](const auto& entry) {
    return entry.second->pauses_writes();
  });
}

status replacement_table::check_idle(const std::string& id) const {
  const auto* last = of(id);
  return last == nullptr || !last->is_open()
           ? status{}
           : fail(errc::conflict,
                  "The " + last->record.kind + " of " + id
                    + " is still running; wait for it, or run `agora-postgres "
                      "cancel "
                    + id + "`");
}

status replacement_table::check_may_begin(const database& old) const {
  if (auto busy = check_idle(old.id))
    return busy;
  if (old.is_deleted || old.is_stopped || !old.has_begun)
    return fail(errc::conflict,
                old.id
                  + (old.is_deleted   ? " is deleted; `undelete` it first"
                     : old.is_stopped ? " is stopped; run `agora up` first"
                                      : " has never run"));
  // Release 0.24 has given such ids to databases.
  for (const auto* place : {next_place, undo_place})
    if (table_.find(old.id + place))
      return fail(errc::conflict, "It needs the id of the database " + old.id
                                    + place + " for its own members");
  return {};
}

/// The new members inherit what belongs to the database, and not to its data.
void replacement_table::add(const std::string& kind, const database& old,
                            database& members) {
  members.hides_secrets = old.hides_secrets;
  members.has_new_secrets = old.has_new_secrets;
  members.is_of_project = old.is_of_project;
  members.first_scope = old.first_scope.empty() ? old.scope : old.first_scope;
  for (const auto* key : {"allow", "backup", "directory", "region"})
    if (!old.wanted[key].is_null() && kind != "upgrade")
      members.wanted.set(key, old.wanted[key]);
  auto& begun = all_[old.id] = std::make_shared<replacement>(
    cluster_, table_,
    replacement_record{.id = old.id,
                       .kind = kind,
                       .old_scope = old.scope,
                       .new_scope = members.scope,
                       .began_at = now_of(cluster_)});
  begun->review();
}

status replacement_table::begin(const std::string& kind, const database& old,
                                database members) {
  if (auto refusal = check_may_begin(old))
    return refusal;
  if (auto refusal = check_stays_rebuilt(old, members.wanted))
    return refusal;
  members.place = next_place;
  add(kind, old, table_.add(std::move(members))->db);
  return {};
}

status replacement_table::begin_undo(const database& old) {
  if (auto refusal = check_may_begin(old))
    return refusal;
  auto former = table_.at(old.id, undo_place);
  if (!former)
    return fail(errc::conflict, old.id + " has no former members to return to");
  if (auto refusal = check_stays_rebuilt(old, former->db.wanted))
    return refusal;
  if (auto refusal = former->move_to(next_place))
    return refusal;
  add("undo", old, former->db);
  return {};
}

void replacement_table::forget(const std::string& id) {
  if (auto former = table_.at(id, undo_place))
    table_.discard(former);
  if (all_.erase(id) > 0)
    require(cluster_.erase("replacements" + id));
}

json_value replacement_table::view_of(const database_handler& members) const {
  auto view = members.view();
  const auto* last = of(members.db.id);
  if (last == nullptr)
    return view;
  view.set("replacement", last->record.encode());
  if (last->is_open())
    return view.set("state", last->is_stuck() ? "failed" : "pending")
      .set("message", last->message());
  return view.set("canUndo", table_.at(members.db.id, undo_place) != nullptr);
}

} // namespace postgres
