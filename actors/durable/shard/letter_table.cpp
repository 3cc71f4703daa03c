// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/shard/letter_table.hpp"

#include "actors/durable/rules.hpp"
#include "actors/durable/shard/stored_keys.hpp"
#include "storage/store/store_keys.hpp"

namespace agora::shards {

namespace {

using store_keys::numbered;

constexpr int letters_at_once = 1'000;

} // namespace

letter_table::letter_table(shard_state& state, Counters& counters,
                           uint32_t shard, size_t shards, limits most)
  : state_(state),
    counters_(counters),
    shard_(shard),
    most_(most),
    outboxes_(shards) {
  counters_.mutable_received()->Resize(static_cast<int>(shards), 0);
}

uint64_t letter_table::room() const {
  auto fullest
    = std::max(counters_.waiting() + counters_.dead(), counters_.outgoing());
  if (std::max(counters_.waiting_bytes(), counters_.outgoing_bytes())
      >= most_.bytes)
    return 0;
  return most_.letters - std::min(fullest, most_.letters);
}

void letter_table::store_here(Letter letter) {
  counters_.set_last_letter(counters_.last_letter() + 1);
  counters_.set_waiting(counters_.waiting() + 1);
  counters_.set_waiting_bytes(counters_.waiting_bytes() + letter.body().size());
  letter.set_number(counters_.last_letter());
  auto key = numbered(keys::inbox, letter.number());
  // Also one that is due by now: the next leader's clock may be behind.
  if (auto due = letter.due_ms(); due > 0) {
    key = numbered(numbered(keys::timers, due), letter.number());
    timers_from_ = std::min(timers_from_, key);
    next_timer_ms_ = std::min(next_timer_ms_.value_or(due), due);
  } else {
    inbox_has_more_ = true;
  }
  state_.put(std::move(key), letter.SerializeAsString(), true);
}

void letter_table::send(Letter letter) {
  auto to = shard_of(letter.actor(), outboxes_.size());
  if (to == shard_)
    return store_here(std::move(letter));
  counters_.set_last_letter(counters_.last_letter() + 1);
  counters_.set_outgoing(counters_.outgoing() + 1);
  counters_.set_outgoing_bytes(counters_.outgoing_bytes()
                               + letter.body().size());
  letter.set_number(counters_.last_letter());
  if (!outboxes_[to].oldest)
    outboxes_[to].oldest = letter.number();
  state_.put(numbered(numbered(keys::outbox, to), letter.number()),
             letter.SerializeAsString(), true);
}

status letter_table::receive(Delivery delivery) {
  // Outgoing letters do not count, or two full shards would wait for each
  // other.
  if (counters_.waiting() + counters_.dead() >= most_.letters
      || counters_.waiting_bytes() >= most_.bytes)
    return fail(errc::limit_reached, "the shard has too many letters");
  auto from = static_cast<int>(delivery.from());
  for (auto& letter : *delivery.mutable_letters()) {
    if (letter.number() <= counters_.received(from))
      continue;
    counters_.set_received(from, letter.number());
    store_here(std::move(letter));
  }
  return {};
}

std::vector<stored_letter> letter_table::take_due(uint64_t now_ms,
                                                  size_t count) {
  std::vector<stored_letter> due;
  size_t bytes = 0;
  auto is_full = [&](size_t limit) {
    return due.size() >= limit || bytes >= part_bytes;
  };
  if (next_timer_ms_ && *next_timer_ms_ <= now_ms) {
    next_timer_ms_.reset();
    state_.scan(keys::timers, std::string{timers_from_},
                [&](std::string_view key, std::string_view value) {
                  auto letter = state_.parse<Letter>(value);
                  timers_from_ = key;
                  // The inbox gets its half, however many timers are due.
                  if (letter.due_ms() > now_ms || is_full((count + 1) / 2)) {
                    next_timer_ms_ = letter.due_ms();
                    return visit::stop;
                  }
                  if (taken_timers_.emplace(key).second) {
                    bytes += value.size();
                    due.push_back({std::string{key}, std::move(letter)});
                  }
                  return visit::more;
                });
  }
  bytes = 0;
  if (std::exchange(inbox_has_more_, false))
    state_.scan(
      keys::inbox, std::string{inbox_from_},
      [&](std::string_view key, std::string_view value) {
        if ((inbox_has_more_ = is_full(count)))
          return visit::stop;
        inbox_from_ = std::string{key} + '\0';
        bytes += value.size();
        due.push_back({std::string{key}, state_.parse<Letter>(value)});
        return visit::more;
      });
  return due;
}

void letter_table::remove(const stored_letter& taken) {
  counters_.set_waiting(counters_.waiting() - 1);
  counters_.set_waiting_bytes(counters_.waiting_bytes()
                              - taken.letter.body().size());
  taken_timers_.erase(taken.key);
  state_.erase(taken.key);
}

void letter_table::bury(stored_letter failed, const std::string& failure) {
  remove(failed);
  counters_.set_dead(counters_.dead() + 1);
  counters_.set_waiting_bytes(counters_.waiting_bytes()
                              + failed.letter.body().size());
  failed.letter.set_failure(failure);
  state_.put(numbered(keys::dead, failed.letter.number()),
             failed.letter.SerializeAsString(), true);
}

void letter_table::settle(const Settle& settle) {
  for (auto number : settle.numbers()) {
    auto key = numbered(keys::dead, number);
    auto stored = state_.get(key);
    if (!stored)
      continue;
    state_.erase(std::move(key));
    counters_.set_dead(counters_.dead() - 1);
    auto letter = state_.parse<Letter>(*stored);
    counters_.set_waiting_bytes(counters_.waiting_bytes()
                                - letter.body().size());
    letter.clear_failure();
    if (settle.retries())
      store_here(std::move(letter));
  }
}

Delivery letter_table::head_of_outbox(uint32_t to, uint64_t last) {
  Delivery head;
  auto& box = outboxes_[to];
  if (!box.oldest || *box.oldest > last)
    return head;
  box.oldest.reset();
  size_t bytes = 0;
  auto prefix = numbered(keys::outbox, to);
  state_.scan(prefix, numbered(prefix, box.delivered + 1),
              [&](std::string_view key, std::string_view value) {
                auto number = *store_keys::trailing_number(key);
                box.oldest = box.oldest.value_or(number);
                if (number > last || bytes >= part_bytes
                    || head.letters_size() == letters_at_once)
                  return visit::stop;
                bytes += value.size();
                *head.add_letters() = state_.parse<Letter>(value);
                return visit::more;
              });
  return head;
}

void letter_table::delivered(uint32_t to, const Delivery& head) {
  for (const auto& letter : head.letters()) {
    state_.erase(numbered(numbered(keys::outbox, to), letter.number()));
    outboxes_[to].delivered = letter.number();
    counters_.set_outgoing(counters_.outgoing() - 1);
    counters_.set_outgoing_bytes(counters_.outgoing_bytes()
                                 - letter.body().size());
  }
}

void letter_table::list(std::string_view prefix, std::string_view actor,
                        ActorView& into) {
  // The shard's turns wait meanwhile.
  size_t left_to_read = 100'000;
  auto bytes = into.ByteSizeLong();
  state_.scan(prefix, {}, [&](std::string_view, std::string_view value) {
    if (left_to_read-- == 0 || bytes >= part_bytes
        || into.letters_size() == letters_at_once) {
      into.set_is_cut(true);
      return visit::stop;
    }
    if (auto letter = state_.parse<Letter>(value);
        actor.empty() || letter.actor() == actor) {
      bytes += value.size();
      *into.add_letters() = std::move(letter);
    }
    return visit::more;
  });
}

} // namespace agora::shards
