// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// The way from calls and letters to the worker, and from its outcomes to
// changes.
#include "actors/durable/rules.hpp"
#include "actors/durable/shard/shard_machine.hpp"
#include "actors/durable/shard/stored_keys.hpp"

namespace agora::shards {

namespace {

/// Of the waiting calls, of the letters in memory, and of uncommitted rounds.
constexpr size_t queued_bytes = size_t{16} << 20;
constexpr size_t loaded_letters = 4'096;
constexpr int turns_in_a_batch = 256;
constexpr int attempts_limit = 3;

} // namespace

status shard_machine::take_call(uint64_t session, Request& request,
                                shard_time now) {
  auto& call = *request.mutable_call();
  if (auto bad = check_actor_name(call.actor()))
    return bad;
  auto handler = schema_->find_handler(call.actor(), call.message());
  if (!handler)
    return handler.error();
  if (auto bad = check_size("the message", call.body().size()))
    return bad;
  if (call.id().empty() || call.id().size() > key_bytes)
    return fail(errc::invalid_argument,
                "an idempotency key has 1 to 255 bytes");
  if (shard_of(call.actor(), settings_.shards) != settings_.shard)
    return fail(errc::wrong_cluster, call.actor() + " is of another shard");
  waiting_turn turn{{}, session, request.number(), now.steady};
  auto& content = turn.content.letter;
  content.set_actor(std::move(*call.mutable_actor()));
  content.set_message((*handler)->message());
  content.set_body(std::move(*call.mutable_body()));
  if (!(*handler)->is_read())
    turn.call_id = std::move(*call.mutable_id());
  if (waiting_.calls().turns >= settings_.calls_limit
      || waiting_.calls().bytes >= queued_bytes)
    return fail(errc::limit_reached, "too many calls wait for this shard");
  if (waiting_.waiting_for(turn.actor()) >= settings_.mailbox_limit)
    return fail(errc::limit_reached,
                "too many messages wait for " + turn.actor());
  waiting_.push(std::move(turn));
  return {};
}

bool shard_machine::takes_letters() const {
  return waiting_.letters().turns <= loaded_letters / 2
         && waiting_.letters().bytes < queued_bytes;
}

void shard_machine::load_letters(shard_time now) {
  if (!takes_letters())
    return;
  for (auto& due : letters_.take_due(now.wall_ms, loaded_letters / 4)) {
    const auto& letter = due.letter;
    if (!schema_->find_handler(letter.actor(), letter.message()))
      parked_actors_.insert(letter.actor());
    if (parked_actors_.contains(letter.actor()))
      ++parked_letters_;
    else
      waiting_.push({std::move(due)});
  }
}

std::optional<Answer>
shard_machine::answer_without_turn(const waiting_turn& call, shard_time now) {
  auto is_write = !call.call_id.empty();
  if (auto first = is_write ? receipts_.find(call) : std::nullopt)
    return first;
  if (now.steady >= call.arrived_at + longest_wait)
    return answer_with(
      fail(errc::limit_reached, "the call has waited a minute for its turn"));
  if (is_write && call.call_id[0] == user_id_mark
      && counters_.receipt_bytes() >= settings_.share_bytes)
    return answer_with(fail(errc::limit_reached,
                            "receipts of keys fill their room; raise --size"));
  return std::nullopt;
}

std::optional<Batch> shard_machine::take_batch(shard_time now) {
  if (!running_.empty() || commits_.bytes() >= queued_bytes)
    return std::nullopt;
  Batch batch;
  std::set<std::string_view> actors;
  for (size_t bytes = 0; !waiting_.empty() && bytes < part_bytes
                         && batch.turns_size() < turns_in_a_batch;) {
    auto turns = waiting_.take_next();
    // Its state is that of turns which are in this batch.
    if (actors.contains(turns.front().actor())) {
      waiting_.put_back(std::move(turns));
      break;
    }
    std::erase_if(turns, [&](const waiting_turn& call) {
      auto answer
        = call.is_letter() ? std::nullopt : answer_without_turn(call, now);
      if (answer) {
        bytes += answer->body().size();
        commits_.add(reply_to(call.session, call.request, std::move(*answer)));
      }
      return answer.has_value();
    });
    for (const auto& turn : turns) {
      auto& sent = *batch.add_turns();
      sent.set_actor(turn.actor());
      sent.set_message(turn.content.letter.message());
      sent.set_body(turn.content.letter.body());
      sent.set_is_letter(turn.is_letter());
      if (actors.insert(turn.actor()).second)
        sent.set_state(
          state_.get(std::string{keys::actors} + turn.actor()).value_or(""));
      bytes += sent.body().size() + sent.state().size();
    }
    running_.splice(running_.end(), turns);
  }
  if (running_.empty())
    return std::nullopt;
  batch.set_now_ms(now.wall_ms);
  batch.set_letter_room(letters_.room());
  return batch;
}

void shard_machine::take_outcomes(Outcomes outcomes, shard_time now) {
  auto is_over = outcomes.has_failure();
  for (auto& outcome : *outcomes.mutable_outcomes()) {
    is_over = is_over || outcome.is_last();
    if (!running_.empty())
      end_turn(std::move(outcome), now);
  }
  if (outcomes.has_failure() && !running_.empty()) {
    ++worker_failures_;
    // A worker can also die for lack of memory or CPU, by no fault of the turn.
    if (++running_.front().failures == attempts_limit) {
      Outcome failed;
      *failed.mutable_answer() = answer_with(
        fail(errc::handler_failed, outcomes.failure() + ", three times"));
      end_turn(std::move(failed), now);
    }
  }
  if (is_over)
    waiting_.put_back(std::exchange(running_, {}));
}

void shard_machine::store_state(const std::string& actor, Outcome& outcome) {
  auto key = std::string{keys::actors} + actor;
  auto is_empty = outcome.state().empty();
  if (is_empty != outcome.was_empty()) {
    auto& count = (*counters_.mutable_actors())[std::string{type_of(actor)}];
    count = is_empty ? count - 1 : count + 1;
    has_new_counters_ = true;
  }
  if (is_empty)
    state_.erase(std::move(key));
  else
    state_.put(std::move(key), std::move(*outcome.mutable_state()));
}

void shard_machine::end_turn(Outcome outcome, shard_time now) {
  auto turn = std::move(running_.front());
  running_.pop_front();
  ++turns_;
  if (outcome.has_state())
    store_state(turn.actor(), outcome);
  has_new_counters_ = has_new_counters_ || turn.is_letter()
                      || !outcome.letters().empty()
                      || turn.call_id.starts_with(user_id_mark);
  for (auto& letter : *outcome.mutable_letters()) {
    letter.set_sender(turn.actor());
    // The clock's reading is rounded down, and a timer must not be early.
    if (letter.due_ms() > 0)
      letter.set_due_ms(now.wall_ms + 1 + letter.due_ms());
    letters_.send(std::move(letter));
  }
  if (!turn.is_letter()) {
    outcome.mutable_answer()->set_is_final(true);
    auto reply = reply_to(turn.session, turn.request,
                          std::move(*outcome.mutable_answer()));
    // Also of a refusal, or a delayed repeat could act after it.
    if (!turn.call_id.empty())
      reply.reply.set_receipt(receipts_.add(turn, reply.reply.answer()));
    commits_.add(std::move(reply));
  } else if (auto failure = failure_of(outcome.answer())) {
    letters_.bury(std::move(turn.content), agora::describe(failure));
  } else {
    letters_.remove(turn.content);
  }
  if (state_.open_bytes() >= part_bytes)
    close_round();
}

} // namespace agora::shards
