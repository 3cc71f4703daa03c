// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "database_table.hpp"

#include <algorithm>

namespace postgres {

namespace {

/// What the scopes of a database begin with.
std::string scope_prefix_of(const std::string& id) {
  auto prefix = id.substr(1) + "-";
  std::ranges::replace(prefix, '/', '_');
  return prefix;
}

} // namespace

status database_table::load(const std::string& key, const std::string& value) {
  if (key.starts_with("databases/")) {
    auto record = database::decode(value);
    if (record)
      all_[record->scope]
        = std::make_shared<database_handler>(cluster_, *record);
    return record ? status{} : record.error();
  }
  auto scope_end = key.find('/', sizeof("store"));
  auto owner
    = with_scope(key.substr(sizeof("store"), scope_end - sizeof("store")));
  return owner ? owner->store.load(key.substr(scope_end + 1), value)
               : fail(errc::store_corrupt, "it belongs to no database");
}

handler_ptr database_table::add(database record) {
  for (auto time = cluster_.now().time_since_epoch().count();
       record.scope.empty() || all_.contains(record.scope); ++time)
    record.scope = scope_prefix_of(record.id) + std::to_string(time);
  auto& added = all_[record.scope];
  return added
         = std::make_shared<database_handler>(cluster_, std::move(record));
}

void database_table::discard(const handler_ptr& members) {
  members->discard();
  all_.erase(std::string{members->db.scope});
}

handler_ptr database_table::with_scope(const std::string& scope) const {
  auto found = all_.find(scope);
  return found != all_.end() ? found->second : nullptr;
}

handler_ptr database_table::at(const std::string& id,
                               const std::string& place) const {
  auto prefix = scope_prefix_of(id);
  for (auto entry = all_.lower_bound(prefix);
       entry != all_.end() && entry->first.starts_with(prefix); ++entry)
    if (entry->second->db.id == id && entry->second->db.place == place)
      return entry->second;
  return nullptr;
}

handler_ptr database_table::find(const std::string& id) const {
  auto serving = at(id, "");
  return serving ? serving : at(id, undo_place);
}

} // namespace postgres
