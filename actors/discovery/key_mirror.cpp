// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/key_mirror.hpp"

#include <algorithm>

namespace agora::discovery {

void key_mirror::set(const std::string& pool_name, key_values keys) {
  auto& before = wanted_[pool_name];
  for (const auto& [key, value] : keys)
    if (auto old = before.extract(key); old.empty() || old.mapped() != value)
      planned_[pool_name][key] = value;
  for (const auto& entry : before)
    planned_[pool_name][entry.first].reset();
  before = std::move(keys);
  if (before.empty())
    wanted_.erase(pool_name);
}

void key_mirror::compare(
  key_values stored,
  const std::function<bool(const std::string& key)>& may_write) {
  planned_.clear();
  for (const auto& [name, keys] : wanted_)
    for (const auto& [key, value] : keys)
      if (auto old = stored.extract(key);
          (old.empty() || old.mapped() != value) && may_write(key))
        planned_[name][key] = value;
  // Stale keys have no pool. This name sorts last.
  for (const auto& entry : stored)
    if (may_write(entry.first))
      planned_["~"][entry.first].reset();
}

std::vector<std::vector<key_write>> key_mirror::take_writes(size_t limit) {
  std::vector<std::vector<key_write>> transactions;
  for (const auto& entry : std::exchange(planned_, {})) {
    std::vector<key_write> writes{entry.second.begin(), entry.second.end()};
    std::stable_partition(writes.begin(), writes.end(),
                          [](const key_write& one) {
                            return one.second.has_value();
                          });
    if (transactions.empty()
        || transactions.back().size() + writes.size() > limit)
      transactions.emplace_back();
    for (auto& write : writes) {
      if (transactions.back().size() == limit)
        transactions.emplace_back();
      transactions.back().push_back(std::move(write));
    }
  }
  return transactions;
}

} // namespace agora::discovery
