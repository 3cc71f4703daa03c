// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/shard/receipt_table.hpp"

#include "actors/durable/rules.hpp"
#include "actors/durable/shard/stored_keys.hpp"
#include "storage/journal/crc32c.hpp"
#include "storage/store/store_keys.hpp"

namespace agora::shards {

namespace {

constexpr auto period_length = receipt_life + longest_wait;

std::string receipt_key(uint64_t period, const waiting_turn& call) {
  return store_keys::numbered(keys::receipts, period) + call.actor() + '\0'
         + call.call_id;
}

uint32_t fingerprint_of(const waiting_turn& call) {
  return crc32c({call.content.letter.message(), call.content.letter.body()});
}

} // namespace

receipt_table::receipt_table(shard_state& state, Counters& counters,
                             time_point now)
  : state_(state), counters_(counters), period_ends_at_(now + period_length) {
  // nop
}

std::optional<Answer> receipt_table::find(const waiting_turn& call) {
  auto period = counters_.receipt_period();
  auto stored = state_.get(receipt_key(period, call));
  if (!stored && period > 0)
    stored = state_.get(receipt_key(period - 1, call));
  if (!stored)
    return std::nullopt;
  auto receipt = state_.parse<Receipt>(*stored);
  if (receipt.fingerprint() == fingerprint_of(call))
    return std::move(*receipt.mutable_answer());
  auto misuse
    = answer_with(fail(errc::invalid_argument,
                       "this idempotency key was used for another message"));
  misuse.set_is_final(true);
  return misuse;
}

std::string receipt_table::add(const waiting_turn& call, const Answer& answer) {
  Receipt receipt;
  receipt.set_fingerprint(fingerprint_of(call));
  *receipt.mutable_answer() = answer;
  auto key = receipt_key(counters_.receipt_period(), call);
  if (call.call_id[0] == user_id_mark)
    counters_.set_receipt_bytes(counters_.receipt_bytes() + key.size()
                                + receipt.ByteSizeLong());
  state_.put(key, receipt.SerializeAsString(), true);
  return key;
}

void receipt_table::release(std::string key) {
  // The key comes from a caller, and one that the store refuses would end every
  // member.
  constexpr size_t longest_key = 1'024;
  if (key.starts_with(keys::receipts) && key.size() <= longest_key)
    state_.discard(std::move(key));
}

void receipt_table::end_period(time_point now) {
  period_ends_at_ = now + period_length;
  counters_.set_receipt_bytes(0);
  Change expired;
  expired.set_key(std::string{keys::receipts});
  expired.set_until(
    store_keys::numbered(keys::receipts, counters_.receipt_period()));
  state_.change_unread(std::move(expired));
  counters_.set_receipt_period(counters_.receipt_period() + 1);
}

} // namespace agora::shards
