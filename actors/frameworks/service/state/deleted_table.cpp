// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/deleted_table.hpp"

namespace agora::service {

namespace {

constexpr size_t deleted_records_limit = 10'000;
constexpr size_t deleted_bytes_limit = size_t{16} << 20;

/// When a record goes, unless its deletion holds data. Until then, a scheduler
/// may complete one that lacks its definition.
timestamp expiry_of(const DeletedRecord& record) {
  constexpr timestamp day = 86'400'000;
  return record.version()
         + (record.has_spec() && record.reservations().empty() ? 7 : 30) * day;
}

std::string part_key(const deleted_table::key& name, size_t part) {
  return deleted_table::prefix + std::to_string(name.first) + "."
         + std::to_string(part) + name.second;
}

} // namespace

status deleted_table::load(const std::string& value) {
  DeletedRecord part;
  if (!part.ParseFromString(value))
    return fail(errc::store_corrupt,
                "the record of a deleted app cannot be parsed");
  merge(part);
  return {};
}

void deleted_table::merge(const DeletedRecord& part) {
  const key name{part.version(), part.id()};
  auto& record = records_[name];
  by_expiry_.erase({expiry_of(record), name});
  record.MergeFrom(part);
  by_expiry_.emplace(expiry_of(record), name);
  if (record.has_spec() && !record.reservations().empty())
    with_data_.insert(name);
  stored_bytes_[name] += part.ByteSizeLong();
  bytes_ += part.ByteSizeLong();
}

void deleted_table::add(const key& name, DeletedRecord record) {
  if (auto known = records_.find(name);
      known != records_.end() && known->second.has_spec())
    return;
  erase(name);
  auto store = [&](DeletedRecord& part, size_t number) {
    part.set_version(name.first);
    part.set_id(name.second);
    part.set_outcome(DeploymentRecord::SUCCEEDED);
    commits_.write(part_key(name, number), part.SerializeAsString());
    merge(part);
  };
  // All reservations of a large app would not fit into one value.
  size_t count = 0;
  for (const auto& entry : std::map<std::string, ReservationRecord>{
         record.reservations().begin(), record.reservations().end()}) {
    DeletedRecord one;
    (*one.mutable_reservations())[entry.first] = entry.second;
    store(one, ++count);
  }
  record.clear_reservations();
  store(record, 0);
  expire(name.first);
}

void deleted_table::erase(const key& name) {
  auto erased = records_.extract(name);
  if (erased.empty())
    return;
  // After a crash in between, what is left cannot be restored, and is still
  // numbered from 1.
  commits_.write(part_key(name, 0), std::nullopt);
  for (auto part = erased.mapped().reservations().size(); part > 0; --part)
    commits_.write(part_key(name, part), std::nullopt);
  bytes_ -= stored_bytes_.extract(name).mapped();
  by_expiry_.erase({expiry_of(erased.mapped()), name});
  release(name);
}

std::vector<deleted_table::key>
deleted_table::overdue_with_data(timestamp now) const {
  std::vector<key> overdue;
  for (const auto& name : with_data_)
    if (expiry_of(records_.at(name)) <= now)
      overdue.push_back(name);
  return overdue;
}

void deleted_table::note_purged(const key& name, timestamp now) {
  release(name);
  expire(now);
}

void deleted_table::release(const key& name) {
  if (with_data_.erase(name) > 0 && !deletion_holds_data(name.first))
    for (auto at = records_.lower_bound({name.first, {}});
         at != records_.end() && at->first.first == name.first; ++at)
      by_expiry_.emplace(expiry_of(at->second), at->first);
}

bool deleted_table::is_full() const {
  return records_.size() > deleted_records_limit
         || bytes_ > deleted_bytes_limit;
}

bool deleted_table::deletion_holds_data(timestamp version) const {
  auto first = with_data_.lower_bound({version, {}});
  return first != with_data_.end() && first->first == version;
}

void deleted_table::expire(timestamp now) {
  while (!by_expiry_.empty()
         && (by_expiry_.begin()->first <= now || is_full())) {
    auto name = by_expiry_.extract(by_expiry_.begin()).value().second;
    if (!deletion_holds_data(name.first))
      erase(name);
  }
}

} // namespace agora::service
