// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// The way from changes to entries, and from commits to replies and deliveries.
#include "actors/durable/shard/shard_machine.hpp"

#include "actors/durable/rules.hpp"
#include "actors/durable/shard/stored_keys.hpp"

namespace agora::shards {

namespace {

constexpr std::chrono::milliseconds log_retry_pause{5};
constexpr std::chrono::milliseconds delivery_retry_pause{100};

} // namespace

addressed_reply reply_to(uint64_t session, uint64_t number, Answer answer) {
  addressed_reply made{session, {}};
  made.reply.set_number(number);
  *made.reply.mutable_answer() = std::move(answer);
  return made;
}

shard_machine::shard_machine(shard_settings settings, schema_ptr schema,
                             stored_view stored, shard_time now)
  : settings_(std::move(settings)),
    schema_(std::move(schema)),
    state_(std::move(stored)),
    counters_(state_.parse<Counters>(
      state_.get(std::string{keys::counters}).value_or(""))),
    letters_(state_, counters_, settings_.shard, settings_.shards,
             {settings_.letters_limit, settings_.share_bytes}),
    receipts_(state_, counters_, now.steady),
    commits_(counters_.last_letter()),
    couriers_(settings_.shards) {
  if (serves())
    failure_ = adopt_schema();
}

status shard_machine::adopt_schema() {
  if (counters_.format() > stored_format)
    return fail(errc::version_mismatch,
                "a program with a newer Agora has written this shard");
  schema_facts stored;
  state_.scan(keys::facts, {}, [&](auto key, auto value) {
    stored.emplace(key.substr(keys::facts.size()), value);
    return visit::more;
  });
  for (const auto& [subject, value] : schema_->facts())
    if (!stored.contains(subject))
      state_.put(std::string{keys::facts} + subject, value);
  has_new_counters_ = counters_.format() != stored_format;
  counters_.set_format(stored_format);
  return schema_->check_against(stored);
}

void shard_machine::release_receipt(std::string key) {
  // Beyond that they expire.
  if (released_.size() < settings_.calls_limit)
    released_.push_back(std::move(key));
}

void shard_machine::close_round() {
  if (std::exchange(has_new_counters_, false))
    state_.put(std::string{keys::counters}, counters_.SerializeAsString());
  auto has_entry = state_.open_bytes() > 0;
  for (; has_entry && !released_.empty() && state_.open_bytes() < part_bytes;
       released_.pop_back())
    receipts_.release(std::move(released_.back()));
  commits_.close_round(has_entry ? state_.take_entry() : "",
                       counters_.last_letter());
}

void shard_machine::proposed(bool is_taken, shard_time now) {
  commits_.proposed(is_taken);
  if (!is_taken)
    ask_log_at_ = now.steady + log_retry_pause;
}

void shard_machine::barrier_ended(bool has_passed, shard_time now) {
  commits_.barrier_ended(has_passed);
  if (!has_passed)
    ask_log_at_ = now.steady + log_retry_pause;
}

void shard_machine::committed(uint64_t index) {
  state_.committed(index);
  commits_.committed();
}

void shard_machine::send_letters(shard_time now, shard_orders& orders) {
  for (uint32_t to = 0; to < couriers_.size(); ++to) {
    auto& carrier = couriers_[to];
    if (!carrier.letters.letters().empty() || carrier.retry_at > now.steady)
      continue;
    auto head = letters_.head_of_outbox(to, commits_.last_committed_letter());
    if (head.letters().empty())
      continue;
    carrier.letters = head;
    head.set_from(settings_.shard);
    head.set_log(settings_.logs[settings_.shard]);
    auto& request = orders.deliveries.emplace_back();
    request.set_shard(to);
    *request.mutable_delivery() = std::move(head);
  }
}

void shard_machine::delivery_ended(uint32_t shard, bool has_arrived,
                                   shard_time now) {
  auto head = std::exchange(couriers_[shard].letters, {});
  // The receiver's part of a backup may be frozen already, and lack them.
  if (!has_arrived || hold_) {
    couriers_[shard].retry_at = now.steady + delivery_retry_pause;
    return;
  }
  letters_.delivered(shard, head);
  has_new_counters_ = true;
}

bool shard_machine::end_hold(uint64_t backup) {
  if (!hold_ || hold_->backup != backup || !hold_->unanswered.empty())
    return false;
  hold_.reset();
  return true;
}

result<shard_orders> shard_machine::take_orders(shard_time now) {
  shard_orders orders;
  if (hold_ && (running_.empty() || hold_->until <= now.steady))
    for (auto& reply : std::exchange(hold_->unanswered, {}))
      commits_.add(std::move(reply));
  if (hold_ && hold_->until <= now.steady)
    hold_.reset();
  // First, since that makes room for the next batch.
  orders.replies = commits_.take_replies();
  std::ranges::move(std::exchange(refusals_, {}),
                    std::back_inserter(orders.replies));
  if (serves() && !hold_) {
    if (receipts_.period_ends_at() <= now.steady) {
      receipts_.end_period(now.steady);
      has_new_counters_ = true;
    }
    load_letters(now);
    orders.batch = take_batch(now);
    send_letters(now, orders);
  }
  // While the log is busy, turns gather for one entry.
  if (!commits_.has_unproposed())
    close_round();
  if (ask_log_at_ <= now.steady) {
    orders.proposal = commits_.take_proposal();
    orders.asks_for_barrier = commits_.take_barrier();
  }
  orders.wake_at = next_wakeup(now);
  if (failure_ || state_.failure())
    return failure_ ? failure_ : state_.failure();
  return orders;
}

shard_machine::time_point shard_machine::next_wakeup(shard_time now) const {
  auto earliest = now.steady + receipt_life;
  auto consider = [&](time_point due) {
    if (due > now.steady)
      earliest = std::min(earliest, due);
  };
  consider(receipts_.period_ends_at());
  consider(ask_log_at_);
  for (const auto& carrier : couriers_)
    consider(carrier.retry_at);
  if (hold_)
    consider(hold_->until);
  else if (auto due = letters_.next_due_ms();
           due && serves() && takes_letters())
    // The wall clock may step, so it is read again each second.
    consider(
      now.steady
      + std::chrono::milliseconds{
        std::clamp(*due, now.wall_ms + 1, now.wall_ms + 1'000) - now.wall_ms});
  return earliest;
}

void shard_machine::describe(MemberStatus& into) const {
  *into.mutable_counters() = counters_;
  into.set_parked(parked_letters_);
  into.set_turns(turns_);
  into.set_worker_failures(worker_failures_);
}

} // namespace agora::shards
