// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/shard/shard_state.hpp"

namespace agora::shards {

result<stored_view> view_of(const log_storage& storage) {
  auto reader = storage.where().view();
  auto space = reader ? storage.state_space_of(**reader) : reader.error();
  auto index = space ? storage.applied_index(**reader) : space.error();
  if (!index)
    return index.error();
  return stored_view{std::move(*reader), std::move(*space), *index};
}

status add_changes(const std::string& payload, write_batch& to) {
  Entry entry;
  if (!entry.ParseFromString(payload))
    return fail(errc::store_corrupt, "an entry of the log is damaged");
  for (auto& change : *entry.mutable_changes()) {
    auto& key = *change.mutable_key();
    if (change.has_until())
      to.erase_range(std::move(key), change.until());
    else if (!change.has_value())
      to.erase(std::move(key));
    else if (change.is_new())
      to.create(std::move(key), std::move(*change.mutable_value()));
    else
      to.put(std::move(key), std::move(*change.mutable_value()));
  }
  return {};
}

std::optional<std::string> shard_state::get(const std::string& key) {
  if (auto recent = recent_.find(key); recent != recent_.end())
    return recent->second.value;
  auto value = stored_.reader->get(stored_.space + key);
  if (value)
    return std::move(*value);
  failure_ = value.error();
  return std::nullopt;
}

void shard_state::scan(std::string_view prefix, std::string_view from,
                       const store_visitor& visitor) {
  auto recent = recent_.lower_bound(std::max(prefix, from));
  auto verdict = visit::more;
  auto visit_recent_while = [&](auto is_next) {
    for (; verdict == visit::more && recent != recent_.end()
           && is_next(recent->first);
         ++recent)
      if (recent->second.value)
        verdict = visitor(recent->first, *recent->second.value);
  };
  const auto& space = stored_.space;
  auto bad = stored_.reader->scan(
    space + std::string{prefix}, space + std::string{std::max(prefix, from)},
    [&](std::string_view key, std::string_view value) {
      key.remove_prefix(space.size());
      visit_recent_while([&](const std::string& next) {
        return next < key;
      });
      auto is_replaced = recent != recent_.end() && recent->first == key;
      if (verdict == visit::more && !is_replaced)
        verdict = visitor(key, value);
      return verdict;
    });
  if (bad)
    failure_ = bad;
  visit_recent_while([&](const std::string& next) {
    return next.starts_with(prefix);
  });
}

void shard_state::put(std::string key, std::string value, bool is_new) {
  Change change;
  change.set_key(key);
  change.set_value(value);
  if (is_new)
    change.set_is_new(true);
  change_unread(std::move(change));
  recent_.insert_or_assign(std::move(key),
                           recent_change{std::move(value), taken_entries_});
}

void shard_state::erase(std::string key) {
  Change change;
  change.set_key(key);
  change_unread(std::move(change));
  recent_.insert_or_assign(std::move(key),
                           recent_change{std::nullopt, taken_entries_});
}

void shard_state::discard(std::string key) {
  recent_.erase(key);
  Change change;
  change.set_key(std::move(key));
  change_unread(std::move(change));
}

void shard_state::change_unread(Change change) {
  open_bytes_ += change.key().size() + change.value().size()
                 + write_batch::operation_overhead_bytes;
  open_.mutable_changes()->Add(std::move(change));
}

std::string shard_state::take_entry() {
  auto payload = open_.SerializeAsString();
  open_.Clear();
  open_bytes_ = 0;
  ++taken_entries_;
  return payload;
}

void shard_state::refresh(stored_view stored) {
  if (indexes_.empty() || indexes_.front() > stored.index)
    return;
  stored_ = std::move(stored);
  for (; !indexes_.empty() && indexes_.front() <= stored_.index;
       indexes_.pop_front())
    ++stored_entries_;
  std::erase_if(recent_, [this](const auto& recent) {
    return recent.second.entry < stored_entries_;
  });
}

} // namespace agora::shards
