// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/log/gathered_changes.hpp"

#include <utility>

namespace agora {

void gathered_changes::add(write_batch&& changes) {
  for (auto& change : changes.take_operations())
    switch (change.what) {
      case write_operation::kind::put:
        set(std::move(change.key), {std::move(change.value), change.is_new});
        break;
      case write_operation::kind::erase:
        set(std::move(change.key), {});
        break;
      case write_operation::kind::erase_range:
        close();
        closed_.erase_range(std::move(change.key), std::move(change.value));
    }
}

write_batch gathered_changes::take() {
  close();
  return std::exchange(closed_, {});
}

void gathered_changes::clear() {
  closed_ = {};
  open_.clear();
  open_bytes_ = 0;
}

void gathered_changes::set(std::string&& key, last_change&& change) {
  auto [at, is_first] = open_.try_emplace(std::move(key));
  auto& last = at->second;
  auto weight = [&last, key_bytes = at->first.size()] {
    return key_bytes + (last.value ? last.value->size() : 0)
           + write_batch::operation_overhead_bytes;
  };
  if (is_first)
    last.is_new = change.is_new;
  else
    open_bytes_ -= weight();
  last.value = std::move(change.value);
  if (last.is_new && !last.value)
    open_.erase(at);
  else
    open_bytes_ += weight();
}

void gathered_changes::close() {
  while (!open_.empty()) {
    auto change = open_.extract(open_.begin());
    if (auto& value = change.mapped().value)
      closed_.put(std::move(change.key()), std::move(*value));
    else
      closed_.erase(std::move(change.key()));
  }
  open_bytes_ = 0;
}

} // namespace agora
