// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/history/recorder.hpp"

#include "storage/history/event_builder.hpp"

#include <algorithm>

namespace agora::history {

namespace {

/// A framework's own events cost it almost nothing, and a full queue is a gap
/// for all. So large transactions stop at half of the queue, and small ones at
/// three quarters.
size_t room_for_recorded(size_t queued, size_t limit) {
  constexpr size_t small_bytes = 1'024;
  if (queued + small_bytes < limit / 2)
    return limit / 2 - queued;
  return queued < limit / 4 * 3 ? small_bytes : 0;
}

} // namespace

bool recorder::accepts(const cluster_state& state, position at) const {
  if (!head_ || queue_bytes_ >= queue_limit_)
    return false;
  // Another cluster replays nothing even if its clock is behind.
  return at > head_->at
         || (!state.cluster_id().empty()
             && state.cluster_id() != head_->cluster_id);
}

event_batch& recorder::advance(const cluster_state& state, uint64_t index,
                               bool is_checkpoint) {
  if (queue_.empty() && wake_)
    wake_();
  if (is_checkpoint || queue_.empty() || queue_.back().is_checkpoint)
    queue_.emplace_back().is_checkpoint = is_checkpoint;
  auto& batch = queue_.back();
  batch.until.at = {state.last_proposed_ns(), index};
  batch.until.cluster_id = state.cluster_id();
  batch.until.generation = head_ ? head_->generation : 0;
  head_ = batch.until;
  return batch;
}

void recorder::add_checkpoint(const cluster_state& state, uint64_t index) {
  // It is as large as the cluster, so the queue holds one beside its limit.
  if (std::ranges::none_of(queue_, &event_batch::is_checkpoint))
    event_builder{state, index, scratch_, advance(state, index, true).events}
      .add_checkpoint();
}

void recorder::record(const cluster_state& state, const applied_entry& applied,
                      const cluster::Entry& entry) {
  const std::lock_guard lock{mutex_};
  auto before
    = std::exchange(applied_, {state.last_proposed_ns(), applied.index});
  if (!head_)
    return;
  // A restored state has its new generation at once, but the time of the backup
  // until a command is applied. So only commands count for the generation.
  auto is_command
    = !applied.rejected && entry.entry_case() != cluster::Entry::ENTRY_NOT_SET;
  auto generation
    = is_command ? state.current_epoch().generation : head_->generation;
  auto is_restored = generation > std::max<uint64_t>(head_->generation, 1);
  // After a restore no entry is a replay, even if the clock is behind.
  if (!accepts(state, is_restored ? end_of_time : applied_))
    return;
  if (before != head_->at || (is_restored && applied.started_epoch)) {
    if (!applied.started_epoch)
      return add_checkpoint(state, applied.index);
    // An election changes no task, so the one after a restore can be kept.
    add_checkpoint(state, applied.index - 1);
    if (head_->at != position{applied_.time_ns, applied.index - 1})
      return;
  }
  head_->generation = generation;
  auto& events = advance(state, applied.index, false).events;
  auto first = events.size();
  event_builder{state, applied.index, scratch_, events}.add_entry(
    applied, entry, room_for_recorded(queue_bytes_, queue_limit_));
  for (; first < events.size(); ++first)
    queue_bytes_ += queued_size(events[first]);
}

void recorder::skip(const cluster_state& state, uint64_t index) {
  applied_entry nothing;
  nothing.index = index;
  record(state, nothing, cluster::Entry::default_instance());
}

void recorder::follow(const cluster_state& state, uint64_t index) {
  const std::lock_guard lock{mutex_};
  applied_ = {state.last_proposed_ns(), index};
  if (accepts(state, applied_))
    add_checkpoint(state, index);
}

void recorder::on_batch(std::function<void()> wake) {
  const std::lock_guard lock{mutex_};
  wake_ = std::move(wake);
}

void recorder::reset(std::optional<log_point> head) {
  const std::lock_guard lock{mutex_};
  head_ = std::move(head);
  queue_.clear();
  queue_bytes_ = 0;
}

std::vector<event_batch> recorder::take() {
  const std::lock_guard lock{mutex_};
  queue_bytes_ = 0;
  return std::exchange(queue_, {});
}

bool recorder::is_behind() const {
  const std::lock_guard lock{mutex_};
  return head_ && head_->at < applied_;
}

history_health recorder::health() const {
  const std::lock_guard lock{mutex_};
  auto now = health_;
  now.queue_bytes = queue_bytes_;
  return now;
}

void recorder::set_health(history_health health) {
  const std::lock_guard lock{mutex_};
  health_ = std::move(health);
}

} // namespace agora::history
