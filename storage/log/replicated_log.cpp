// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/log/replicated_log.hpp"

#include "runtime/base/check.hpp"
#include "storage/consensus/message_validator.hpp"

#include <algorithm>
#include <charconv>
#include <span>
#include <utility>

namespace agora {

namespace {

constexpr size_t uid_digits = 16;

/// How many of `entries` go into one batch.
size_t entries_of_batch(std::span<const entry_ptr> entries, size_t bytes) {
  size_t count = 0;
  for (size_t taken = 0; count < entries.size() && taken < bytes; ++count)
    taken += entries[count]->payload.size() + packed_entries::overhead_bytes;
  return count;
}

} // namespace

member_uid member_of(const store_identity& directory) {
  uint64_t value = 0;
  auto& uid = directory.uid;
  auto digits = std::min(uid.size(), uid_digits);
  std::from_chars(uid.data(), uid.data() + digits, value, 16);
  return {std::max(value, uint64_t{1})};
}

// -- start --------------------------------------------------------------------

result<std::unique_ptr<replicated_log>>
replicated_log::open(std::shared_ptr<store> where, std::string_view name,
                     const log_settings& settings, uint64_t seed) {
  log_storage storage{std::move(where), name};
  auto found = storage.load();
  if (!found)
    return found.error();
  return std::unique_ptr<replicated_log>{
    new replicated_log{std::move(storage), settings, seed, std::move(*found)}};
}

replicated_log::replicated_log(log_storage storage,
                               const log_settings& settings, uint64_t seed,
                               log_storage::found from)
  : storage_(std::move(storage)),
    settings_(settings),
    seed_(seed),
    self_(member_of(storage_.where().identity())),
    retention_(settings, from.member.log.base.index),
    reads_(settings.read_back_bytes) {
  // All members apply the same at the same time: as long as they do not write
  // it at the same time, too, a majority of them is as quick as ever.
  gathered_ticks_
    = static_cast<uint32_t>(seed % std::max(settings.gathered_ticks, 1U));
  restart(std::move(from));
}

replicated_log::~replicated_log() {
  // Whoever ends in order has all of its state on the disk. If the store does
  // not take it, the entries are there, from which it is made again.
  store_state();
  static_cast<void>(submit_pending());
  // Nobody hears of this log any more, though the store may live on.
  signal_->listen({});
}

void replicated_log::restart(log_storage::found from) {
  cluster_id_ = std::move(from.cluster_id);
  branch_ = from.branch;
  stored_divergence_ = from.member.divergence;
  stored_ = ordered_ = applied_ = taken_ = from.applied_index;
  retention_.restart(from.member.log.base.index);
  if (applied_ > from.member.log.base.index)
    retention_.applied(applied_, from.entry_bytes);
  machine_ = std::make_unique<consensus_machine>(self_, std::move(from.member),
                                                 settings_.consensus, seed_);
  // Alone it has nobody to wait for.
  auto& members = machine_->log().members();
  if (members.voters() == 1 && members.is_voter(self_))
    machine_->campaign();
}

void replicated_log::listen(log_listener who) {
  AGORA_CHECK(!std::exchange(listening_, true));
  signal_->listen(std::move(who));
  storage_.where().listen({[signal = signal_](store::ticket t) {
                             signal->note_persisted(t);
                           },
                           [signal = signal_](const status& what) {
                             signal->note_failed(what);
                           }});
  write_batch leftovers;
  storage_.erase_staged(leftovers);
  enqueue({std::move(leftovers)});
}

status replicated_log::found(std::string_view cluster_id,
                             const configuration& members) {
  AGORA_CHECK(!listening_ && next_ticket_ == 1 && pending_.empty());
  AGORA_CHECK(cluster_id_.empty() && machine_->log().last_index() == 0);
  AGORA_CHECK(machine_->vote() == vote_record{});
  write_batch batch;
  storage_.put_cluster(batch, cluster_id);
  storage_.put_vote(batch, {1, {}});
  auto first = std::make_shared<const log_entry>(
    log_entry{1, 1, members.encode(), entry_kind::configuration});
  storage_.put_entries(batch, {&first, 1});
  if (auto bad = storage_.where().write_now(std::move(batch)))
    return bad;
  auto again = storage_.load();
  if (!again)
    return again.error();
  restart(std::move(*again));
  return {};
}

status replicated_log::begin_branch(uint64_t number) {
  AGORA_CHECK(!listening_ && number != 0);
  write_batch batch;
  storage_.put_branch(batch, number);
  if (auto bad = storage_.where().write_now(std::move(batch)))
    return bad;
  branch_ = number;
  return {};
}

void replicated_log::adopt_cluster(std::string id, uint64_t branch) {
  AGORA_CHECK(cluster_id_.empty());
  cluster_id_ = std::move(id);
  branch_ = branch;
  write_batch batch;
  storage_.put_cluster(batch, cluster_id_);
  if (branch_ != 0)
    storage_.put_branch(batch, branch_);
  enqueue({std::move(batch)});
}

// -- time ---------------------------------------------------------------------

void replicated_log::tick() {
  machine_->tick();
  machine_->release_to(applied_);
  watch_commits();
  reads_.tick(is_stalled());
  if (++gathered_ticks_ >= settings_.gathered_ticks) {
    gathered_ticks_ = 0;
    store_state();
  }
}

void replicated_log::watch_commits() {
  auto& log = machine_->log();
  auto commit = log.commit_index();
  auto waits = commit == commit_at_tick_ && commit < log.last_index();
  stalled_ticks_ = waits ? stalled_ticks_ + 1 : 0;
  commit_at_tick_ = commit;
}

// -- proposing ----------------------------------------------------------------

status replicated_log::check_room(const std::vector<std::string>& payloads) {
  if (payloads.empty())
    return fail(errc::invalid_argument, "a proposal without entries");
  size_t bytes = 0;
  for (auto& payload : payloads) {
    if (payload.size() > settings_.payload_bytes)
      return fail(errc::too_large, "a payload of "
                                     + std::to_string(payload.size())
                                     + " bytes, payload_bytes is "
                                     + std::to_string(settings_.payload_bytes));
    bytes += payload.size();
  }
  if (payloads.size() > settings_.inflight_entries
      || bytes > settings_.proposal_bytes)
    return fail(errc::too_large, "a proposal of "
                                   + std::to_string(payloads.size())
                                   + " entries and " + std::to_string(bytes)
                                   + " bytes can never be taken");
  auto inflight = machine_->log().last_index() - applied_;
  if (payloads.size() + inflight > settings_.inflight_entries)
    return fail(errc::limit_reached,
                std::to_string(inflight) + " entries are in flight already");
  return submit_pending();
}

result<uint64_t> replicated_log::propose(std::vector<std::string> payloads) {
  if (machine_->leads() != nullptr)
    if (auto bad = check_room(payloads))
      return bad;
  return machine_->propose(std::move(payloads));
}

// -- peers --------------------------------------------------------------------

status replicated_log::receive(const consensus_message& message) {
  if (auto bad = check_message(message))
    return bad;
  if (auto bad = check_term(message.term, machine_->term()))
    return bad;
  if (auto* request = std::get_if<append_request>(&message.body)) {
    if (!request->entries.empty()
        && pending_.size() >= settings_.waiting_batches)
      return fail(errc::limit_reached,
                  std::to_string(pending_.size())
                    + " batches wait for the disk: entries come faster than "
                      "their window allows");
    for (auto& entry : request->entries)
      if (entry->payload.size() > settings_.payload_bytes)
        return fail(errc::too_large,
                    "entry " + std::to_string(entry->index) + " of "
                      + std::to_string(entry->payload.size())
                      + " bytes, payload_bytes is "
                      + std::to_string(settings_.payload_bytes));
  }
  machine_->receive(message);
  return {};
}

// -- the disk -----------------------------------------------------------------

void replicated_log::enqueue(pending_batch next) {
  pending_.push_back(std::move(next));
}

/// Hands over what waits. Proposals wait until it is done, and what a leader
/// sends is bounded by its window: so is this.
status replicated_log::submit_pending() {
  auto asked = false;
  while (!pending_.empty()) {
    auto& next = pending_.front();
    if (next.wake)
      signal_->expect(next_ticket_);
    auto bad = storage_.where().submit(std::move(next.batch), next_ticket_);
    if (!bad) {
      if (next.machine_ticket != 0 || next.applied != 0)
        open_.push_back({next_ticket_, next.machine_ticket, next.applied});
      ++next_ticket_;
      pending_.pop_front();
      continue;
    }
    if (asked || code_of(bad) != errc::limit_reached)
      return bad;
    // Asks to be woken, and tries again: if the queue is still full then, a
    // report is yet to come.
    signal_->expect(next_ticket_);
    asked = true;
  }
  return {};
}

void replicated_log::note_persisted(store::ticket persisted) {
  uint64_t ticket = 0;
  while (!open_.empty() && open_.front().t <= persisted) {
    ticket = std::max(ticket, open_.front().machine_ticket);
    stored_ = std::max(stored_, open_.front().applied);
    open_.pop_front();
  }
  remove_compacted();
  if (ticket == 0)
    return;
  if (install_ticket_ && *install_ticket_ <= ticket) {
    install_ticket_.reset();
    installed_ = applied_;
  }
  machine_->persisted(ticket);
}

/// In parts if there is much: that the first entries are on the disk without
/// the last is as if there had been no more. The rest of an order goes with the
/// first part.
void replicated_log::persist(persist_order& order) {
  write_batch batch;
  if (order.vote)
    storage_.put_vote(batch, *order.vote);
  if (order.install) {
    storage_.install_staged(batch, *order.install);
    ordered_ = applied_ = taken_ = order.install->last.index;
    gathered_.clear();
    open_takes_ = {};
    retention_.restart(applied_);
    installed_.reset();
    install_ticket_ = order.ticket;
    installs_ = false;
  }
  if (order.truncate_from != 0)
    storage_.cut_off_from(batch, order.truncate_from);
  // One entry may be half of what a batch takes.
  auto bytes = std::min(settings_.batch_bytes,
                        storage_.where().limits().batch_bytes / 2);
  std::span<const entry_ptr> entries{order.entries};
  for (;;) {
    auto count = entries_of_batch(entries, bytes);
    storage_.put_entries(batch, entries.first(count));
    reads_.written(batch.bytes());
    entries = entries.subspan(count);
    if (entries.empty())
      break;
    enqueue({std::exchange(batch, {})});
  }
  enqueue({std::move(batch), order.ticket, order.install ? applied_ : 0});
}

/// After a restart, the leader may no longer have the entries that show the
/// divergence, and its snapshot would replace the only copy.
void replicated_log::store_divergence() {
  if (stored_divergence_ == machine_->divergence())
    return;
  stored_divergence_ = machine_->divergence();
  write_batch batch;
  storage_.put_divergence(batch, stored_divergence_);
  enqueue({std::move(batch)});
}

status replicated_log::answer_reads() {
  while (auto order = reads_.next(machine_->term())) {
    if (order->first <= machine_->log().base().index) {
      // Gone while it waited: the machine orders a snapshot.
      machine_->entries_read(order->for_member, {});
      continue;
    }
    auto entries
      = storage_.read(order->first, order->last, SIZE_MAX, order->bytes);
    if (!entries)
      return std::move(entries.error());
    for (auto& entry : *entries)
      reads_.spent(entry->payload.size() + packed_entries::overhead_bytes);
    machine_->entries_read(order->for_member, *entries);
  }
  return {};
}

/// Asks to be woken if something follows from it.
/// @returns false if the disk has got further meanwhile.
bool replicated_log::await_disk(store::ticket noted) {
  if (open_.empty() || !machine_->awaits_disk())
    return true;
  signal_->expect(open_.back().t);
  return signal_->persisted() == noted;
}

result<replicated_log::orders> replicated_log::carry_on() {
  orders todo;
  store_divergence();
  for (;;) {
    auto noted = signal_->persisted();
    note_persisted(noted);
    if (auto bad = follow_machine(todo))
      return bad;
    auto bad = submit_pending();
    if (bad && code_of(bad) != errc::limit_reached)
      return bad;
    if (await_disk(noted))
      break;
  }
  return todo;
}

status replicated_log::follow_machine(orders& todo) {
  for (;;) {
    if (auto bad = answer_reads())
      return bad;
    auto ready = machine_->take_ready();
    if (ready.empty())
      return {};
    if (ready.persist)
      persist(*ready.persist);
    std::move(ready.send.begin(), ready.send.end(),
              std::back_inserter(todo.send));
    todo.snapshots.insert(todo.snapshots.end(), ready.snapshots.begin(),
                          ready.snapshots.end());
    todo.permits.insert(todo.permits.end(), ready.permits.begin(),
                        ready.permits.end());
    for (auto& order : ready.reads)
      reads_.add(order, machine_->term());
  }
}

} // namespace agora
