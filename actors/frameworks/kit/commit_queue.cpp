// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/commit_queue.hpp"

#include <utility>

namespace agora::kit {

commit& commit_queue::open(size_t bytes) {
  // An atomic change may add 5.5 MiB and 45,000 writes to these.
  constexpr size_t commit_bytes = size_t{256} << 10;
  constexpr size_t item_overhead = 64;
  if (commits_.empty() || (!atomic_ && commits_.back().bytes >= commit_bytes))
    commits_.emplace_back();
  commits_.back().bytes += bytes + item_overhead;
  bytes_ += bytes + item_overhead;
  return commits_.back();
}

void commit_queue::write(std::string key, std::optional<std::string> value) {
  auto& into = open(key.size() + (value ? value->size() : 0));
  into.writes.insert_or_assign(std::move(key), std::move(value));
}

void commit_queue::call(v1::scheduler::Call call) {
  open(call.ByteSizeLong()).calls.push_back(std::move(call));
}

void commit_queue::publish(api_event event) {
  open(event.json.size()).events.push_back(std::move(event));
}

void commit_queue::reply(std::function<void()> send) {
  open(0).replies.push_back(std::move(send));
}

void commit_queue::atomically(const std::function<void()>& change) {
  open(0);
  auto is_nested = std::exchange(atomic_, true);
  change();
  atomic_ = is_nested;
}

std::optional<commit> commit_queue::take() {
  if (commits_.empty())
    return std::nullopt;
  auto oldest = std::move(commits_.front());
  commits_.pop_front();
  bytes_ -= oldest.bytes;
  return oldest;
}

} // namespace agora::kit
