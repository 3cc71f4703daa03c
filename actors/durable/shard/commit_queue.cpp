// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/shard/commit_queue.hpp"

#include <algorithm>
#include <utility>

namespace agora::shards {

void commit_queue::add(addressed_reply reply) {
  auto bytes = reply.reply.answer().body().size() + sizeof reply;
  open_.bytes += bytes;
  bytes_ += bytes;
  open_.replies.push_back(std::move(reply));
}

void commit_queue::close_round(std::string entry, uint64_t last_letter) {
  if (entry.empty() && open_.replies.empty())
    return;
  open_.last_letter = last_letter;
  open_.bytes += entry.size();
  bytes_ += entry.size();
  if (entry.empty()) {
    open_.barriers = wanted_barrier_ = asked_barrier_ + 1;
  } else {
    open_.entries = ++entries_;
    unproposed_.push_back(std::move(entry));
  }
  closed_.push_back(std::exchange(open_, {}));
}

std::string commit_queue::take_proposal() {
  if (unproposed_.empty() || std::exchange(is_proposing_, true))
    return {};
  return unproposed_.front();
}

void commit_queue::proposed(bool is_taken) {
  is_proposing_ = false;
  if (is_taken)
    unproposed_.pop_front();
}

bool commit_queue::take_barrier() {
  if (is_barrier_open_ || wanted_barrier_ <= passed_barrier_)
    return false;
  ++asked_barrier_;
  return is_barrier_open_ = true;
}

void commit_queue::barrier_ended(bool has_passed) {
  is_barrier_open_ = false;
  if (has_passed)
    passed_barrier_ = asked_barrier_;
}

std::vector<addressed_reply> commit_queue::take_replies() {
  std::vector<addressed_reply> replies;
  for (; !closed_.empty() && closed_.front().entries <= committed_entries_
         && closed_.front().barriers <= passed_barrier_;
       closed_.pop_front()) {
    auto& done = closed_.front();
    std::ranges::move(done.replies, std::back_inserter(replies));
    last_committed_letter_ = done.last_letter;
    bytes_ -= done.bytes;
  }
  return replies;
}

} // namespace agora::shards
