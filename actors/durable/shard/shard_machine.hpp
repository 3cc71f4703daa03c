// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/schema.hpp"
#include "actors/durable/shard/commit_queue.hpp"
#include "actors/durable/shard/receipt_table.hpp"

namespace agora::shards {

struct shard_settings {
  uint32_t shard = 0;
  size_t shards = 1;
  /// The ids of all shards' logs. Without them the service is being founded,
  /// and serves no call. So founding it twice loses nothing.
  std::vector<std::string> logs = {};
  /// This member's.
  std::string address = {};
  size_t calls_limit = 16'384;
  size_t mailbox_limit = 4'096;
  uint64_t letters_limit = 1'000'000;
  /// For the waiting letters, for the outgoing ones, and for each period's
  /// receipts. So together they leave half of the volume.
  uint64_t share_bytes = uint64_t{256} << 20;
};

struct shard_time {
  std::chrono::steady_clock::time_point steady;
  /// Since the Unix epoch. Only timers and handlers use it.
  uint64_t wall_ms = 0;
};

/// What the keeper has to do.
struct shard_orders {
  /// For the worker. The next one comes when this one is over.
  std::optional<Batch> batch;
  /// For the log; proposed() follows.
  std::string proposal;
  /// For the log; barrier_ended() follows.
  bool asks_for_barrier = false;
  std::vector<addressed_reply> replies;
  /// For other shards; delivery_ended() follows each.
  std::vector<Request> deliveries;
  std::chrono::steady_clock::time_point wake_at;
};

/// A shard's leader for one term, without I/O but for reads of its state. It
/// runs ahead of the log: a turn sees the uncommitted effects of earlier ones,
/// and nothing leaves before its commit. The end of the term drops it whole.
class shard_machine {
public:
  /// Call take_orders() after this and after any other call.
  shard_machine(shard_settings settings, schema_ptr schema, stored_view stored,
                shard_time now);
  shard_machine(const shard_machine&) = delete;
  shard_machine& operator=(const shard_machine&) = delete;

  /// Any but `join`, `freeze` and `read_part`, which need the log.
  void take_request(uint64_t session, Request request, shard_time now);

  void release_receipt(std::string key);

  /// Of the last batch.
  void take_outcomes(Outcomes outcomes, shard_time now);

  void proposed(bool is_taken, shard_time now);
  void barrier_ended(bool has_passed, shard_time now);

  /// The next entry of this term is committed at this index.
  void committed(uint64_t index);

  void delivery_ended(uint32_t shard, bool has_arrived, shard_time now);

  /// Whether nothing has changed since this backup's `hold` was answered. Lets
  /// the shard go on.
  bool end_hold(uint64_t backup);

  /// @returns errc::version_mismatch, or a failure of the store. The member has
  ///          to end then.
  result<shard_orders> take_orders(shard_time now);

  shard_state& state() {
    return state_;
  }

  void describe(MemberStatus& into) const;

private:
  using time_point = std::chrono::steady_clock::time_point;

  /// A backup's pause.
  struct hold {
    uint64_t backup = 0;
    time_point until;
    /// Until the running batch is over.
    std::vector<addressed_reply> unanswered = {};
  };

  struct courier {
    /// Those that are on their way.
    Delivery letters;
    time_point retry_at;
  };

  bool serves() const {
    return !settings_.logs.empty();
  }

  // shard_machine.cpp
  status adopt_schema();
  void close_round();
  void send_letters(shard_time now, shard_orders& orders);
  time_point next_wakeup(shard_time now) const;

  // shard_turns.cpp
  status take_call(uint64_t session, Request& request, shard_time now);
  std::optional<Answer> answer_without_turn(const waiting_turn& call,
                                            shard_time now);
  bool takes_letters() const;
  void load_letters(shard_time now);
  std::optional<Batch> take_batch(shard_time now);
  void end_turn(Outcome outcome, shard_time now);
  void store_state(const std::string& actor, Outcome& outcome);

  // shard_requests.cpp
  Answer answer_member(Request& request);
  Answer inspect(const std::string& actor);
  Answer list_facts();
  status take_delivery(Delivery& delivery);
  status load(const std::string& payload);

  const shard_settings settings_;
  const schema_ptr schema_;
  shard_state state_;
  Counters counters_;
  /// They change with most letters, but are written once for each entry.
  bool has_new_counters_ = false;
  letter_table letters_;
  receipt_table receipts_;
  commit_queue commits_;
  turn_queue waiting_;
  /// The turns of the last batch that have no outcome yet.
  std::list<waiting_turn> running_;
  /// Receipts to erase with the next entry. They are worth none of their own.
  std::vector<std::string> released_;
  /// Actors with a letter that this program has no handler for. Their later
  /// letters wait too, or they would overtake it.
  std::set<std::string> parked_actors_;
  uint64_t parked_letters_ = 0;
  std::vector<courier> couriers_;
  std::optional<hold> hold_;
  /// Refusals that tell nothing of the state.
  std::vector<addressed_reply> refusals_;
  time_point ask_log_at_;
  uint64_t turns_ = 0;
  uint64_t worker_failures_ = 0;
  status failure_;
};

/// A reply for the request `number`.
addressed_reply reply_to(uint64_t session, uint64_t number, Answer answer);

} // namespace agora::shards
