// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/shard/turn_queue.hpp"

#include "actors/durable/rules.hpp"

#include <algorithm>

namespace agora::shards {

std::list<waiting_turn>& turn_queue::mailbox_for(const waiting_turn& added) {
  auto& counted = added.is_letter() ? letters_ : calls_;
  ++counted.turns;
  counted.bytes += added.content.letter.body().size();
  auto [mailbox, is_new] = mailboxes_.try_emplace(added.actor());
  if (is_new)
    order_.push_back(added.actor());
  return mailbox->second;
}

void turn_queue::push(waiting_turn turn) {
  auto& mailbox = mailbox_for(turn);
  mailbox.push_back(std::move(turn));
}

// From the last to the first. So the first, in which a worker may have hung,
// lets the other actors go before it.
void turn_queue::put_back(std::list<waiting_turn> turns) {
  while (!turns.empty()) {
    auto& mailbox = mailbox_for(turns.back());
    mailbox.splice(mailbox.begin(), turns, std::prev(turns.end()));
  }
}

std::list<waiting_turn> turn_queue::take_next() {
  constexpr size_t turns_in_a_row = 64;
  auto mailbox = mailboxes_.find(order_.front());
  auto& waiting = mailbox->second;
  std::list<waiting_turn> taken;
  for (size_t bytes = 0; !waiting.empty() && taken.size() < turns_in_a_row
                         && bytes < part_bytes;) {
    const auto& next = waiting.front();
    if (!next.call_id.empty()
        && std::ranges::count(taken, next.call_id, &waiting_turn::call_id) > 0)
      break;
    auto& counted = next.is_letter() ? letters_ : calls_;
    --counted.turns;
    counted.bytes -= next.content.letter.body().size();
    bytes += next.content.letter.body().size();
    taken.splice(taken.end(), waiting, waiting.begin());
  }
  order_.pop_front();
  if (waiting.empty())
    mailboxes_.erase(mailbox);
  else
    order_.push_back(mailbox->first);
  return taken;
}

size_t turn_queue::waiting_for(const std::string& actor) const {
  auto mailbox = mailboxes_.find(actor);
  return mailbox == mailboxes_.end() ? 0 : mailbox->second.size();
}

} // namespace agora::shards
