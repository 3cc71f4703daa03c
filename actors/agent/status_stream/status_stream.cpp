// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/status_stream/status_stream.hpp"

#include "runtime/base/check.hpp"
#include "runtime/validation/task_states.hpp"

#include <algorithm>

namespace agora {

namespace {

/// Enough for the life of a command, and a bound on a message's size.
constexpr size_t later_updates_limit = 2;

} // namespace

status_stream::status_stream(framework_id framework,
                             status_stream_settings settings)
  : framework_(std::move(framework)), settings_(settings) {
  record_.set_framework_id(framework_.text());
}

void status_stream::recover(checkpoint::PendingStatus record) {
  next_number_ = std::max(next_number_, record.number() + 1);
  auto& task = tasks_[id_of<task_id>(record.status().task_id())];
  // The earlier process may have sent it.
  update what{record.number(), record.status(), true, true};
  if (record.acknowledged())
    task.acknowledged = std::move(what);
  else
    task.pending.push_back(std::move(what));
}

bool status_stream::is_old(const task_updates& task,
                           const encoded_status& news) const {
  if (task.pending.empty() && !task.acknowledged)
    return false;
  auto& newest = task.newest().status;
  if (is_terminal(newest.state) || newest.uuid == news.uuid)
    return true;
  if (!is_terminal(news.state) && news.timestamp < newest.timestamp)
    return true;
  return std::any_of(task.pending.begin(), task.pending.end(),
                     [&](auto& known) {
                       return known.status.uuid == news.uuid;
                     });
}

stream_change status_stream::record(encoded_status news, time_point now) {
  auto id = news.task;
  auto& task = tasks_[id];
  stream_change change;
  if (is_old(task, news)) {
    auto unwritten
      = std::any_of(task.pending.begin(), task.pending.end(), [&](auto& known) {
          return known.status.uuid == news.uuid && !known.durable;
        });
    if (!unwritten)
      change.known = durable_status{id, news.uuid, news.state};
    return change;
  }
  if (std::exchange(task.is_delayed, false))
    write(id, task.pending.front(), change);
  auto full = task.pending.size() >= settings_.pending_per_task
              && !is_terminal(news.state);
  if (full && !task.pending.back().sent) {
    change.erase.push_back(task.pending.back().number);
    task.pending.pop_back();
  }
  task.is_delayed = news.state == v1::TASK_STARTING && task.pending.empty()
                    && !task.acknowledged
                    && settings_.starting_delay.count() > 0;
  task.pending.reserve(1 + later_updates_limit);
  task.pending.push_back({next_number_++, std::move(news), false, false});
  if (task.is_delayed)
    delayed_.emplace_back(now + settings_.starting_delay, std::move(id));
  else
    write(id, task.pending.back(), change);
  if (task.acknowledged) {
    change.erase.push_back(task.acknowledged->number);
    task.acknowledged.reset();
  }
  return change;
}

stream_change status_stream::take_delayed(time_point now) {
  stream_change change;
  for (; !delayed_.empty(); delayed_.pop_front()) {
    const auto& [deadline, id] = delayed_.front();
    auto found = tasks_.find(id);
    if (found == tasks_.end() || !found->second.is_delayed)
      continue;
    if (deadline > now)
      break;
    found->second.is_delayed = false;
    write(id, found->second.pending.front(), change);
  }
  return change;
}

std::vector<durable_status>
status_stream::persisted(const std::vector<uint64_t>& numbers, time_point now) {
  std::vector<durable_status> news;
  for (auto number : numbers) {
    auto known = unpersisted_.find(number);
    if (known == unpersisted_.end())
      continue;
    news.push_back(std::move(known->second));
    unpersisted_.erase(known);
    auto found = tasks_.find(news.back().task);
    AGORA_CHECK(found != tasks_.end());
    auto& [id, task] = *found;
    for (auto& what : task.pending)
      if (what.number == number)
        what.durable = true;
    auto soon = now + settings_.retry_first;
    if (!task.due && !task.pending.empty() && !task.pending.front().sent) {
      schedule(id, task, now);
    } else if (is_terminal(news.back().state) && task.due && *task.due > soon) {
      // Nobody acknowledges what came before, and the master does not know yet
      // that it has ended: the next attempt says so.
      unschedule(id, task);
      task.backoff = {};
      schedule(id, task, soon);
    }
  }
  return news;
}

stream_change status_stream::acknowledge(const status_acknowledgement& which,
                                         time_point now) {
  auto found = tasks_.find(which.task);
  if (found == tasks_.end())
    return {};
  auto& [id, task] = *found;
  auto& pending = task.pending;
  auto done = std::ranges::find_if(pending, [&](const update& known) {
    return known.status.uuid == which.uuid;
  });
  // One that is not on disk cannot have been sent by this agent.
  if (done == pending.end() || !done->durable)
    return {};
  // The log may know the end of a task that this agent has yet to report: then
  // nobody waits for what came before.
  auto is_end = is_terminal(done->status.state);
  if (done != pending.begin() && !done->sent && !is_end)
    return {};
  unschedule(id, task);
  task.backoff = {};
  stream_change change;
  for (auto at = pending.begin(); at <= done; ++at)
    task.obsolete.push_back(at->number);
  if (is_end) {
    change.erase = std::move(task.obsolete);
    change.settled.push_back(id);
    held_.erase(id);
    tasks_.erase(found);
    return change;
  }
  if (done + 1 == pending.end()) {
    task.obsolete.pop_back();
    change.put.push_back(record_of(*done, true));
    task.acknowledged = std::move(*done);
  }
  pending.erase(pending.begin(), done + 1);
  schedule(id, task, now);
  // An acknowledgement is stored so that a restart repeats no older state. The
  // master drops such a repetition once it knows the task's end.
  if (pending.empty() || !is_terminal(pending.front().status.state))
    change.erase = std::exchange(task.obsolete, {});
  return change;
}

void status_stream::attach(std::vector<task_id> held, time_point now) {
  attached_ = true;
  held_ = {held.begin(), held.end()};
  for (auto& [id, task] : tasks_) {
    unschedule(id, task);
    task.backoff = {};
    schedule(id, task, now);
  }
}

void status_stream::detach() {
  attached_ = false;
  for (auto& [id, task] : tasks_)
    unschedule(id, task);
}

void status_stream::release(const task_id& which, time_point now) {
  held_.erase(which);
  auto found = tasks_.find(which);
  if (found != tasks_.end() && !found->second.due)
    schedule(found->first, found->second, now);
}

std::vector<due_status> status_stream::take_due(time_point now) {
  std::vector<due_status> entries;
  while (!due_.empty() && due_.begin()->first <= now) {
    auto id = due_.begin()->second;
    auto& task = tasks_.at(id);
    unschedule(id, task);
    auto& front = task.pending.front();
    entries.push_back({{framework_, id}, front.status.uuid});
    auto& entry = entries.back().entry;
    front.status.embed(entry, session::TaskStatusEntry::kStatusFieldNumber);
    // The framework hears a repetition after the later updates. So those must
    // follow again, even if their acknowledgement is on its way.
    auto is_first = !front.sent;
    for (auto& what : task.pending)
      what.sent = &what == &front;
    if (is_first)
      add_later(task, entry);
    entry.mutable_framework_id()->set_value(framework_.text());
    entry.set_latest_state(task.pending.back().status.state);
    task.backoff = task.backoff.count() == 0
                     ? settings_.retry_first
                     : std::min(task.backoff * 2, settings_.retry_last);
    schedule(id, task, now + task.backoff);
  }
  return entries;
}

std::optional<status_stream::time_point> status_stream::next_deadline() const {
  std::optional<time_point> next;
  if (!due_.empty())
    next = due_.begin()->first;
  if (!delayed_.empty() && (!next || delayed_.front().first < *next))
    next = delayed_.front().first;
  return next;
}

void status_stream::add_later(task_updates& task,
                              session::TaskStatusEntry& entry) {
  // Only the newest of them is repeated for certain, so no other may carry an
  // executor's data.
  for (size_t at = 1; at < task.pending.size() && at <= later_updates_limit
                      && task.pending[at].durable
                      && !task.pending[at - 1].status.has_data;
       ++at) {
    task.pending[at].sent = true;
    task.pending[at].status.embed(entry,
                                  session::TaskStatusEntry::kLaterFieldNumber);
  }
}

status_record status_stream::record_of(const update& what,
                                       bool is_acknowledged) {
  record_.set_number(what.number);
  record_.set_acknowledged(is_acknowledged);
  what.status.embed(record_, checkpoint::PendingStatus::kStatusFieldNumber);
  status_record made{what.number, record_.SerializeAsString()};
  record_.mutable_unknown_fields()->Clear();
  return made;
}

void status_stream::write(const task_id& id, update& what,
                          stream_change& change) {
  unpersisted_[what.number] = {id, what.status.uuid, what.status.state};
  change.put.push_back(record_of(what, false));
}

void status_stream::schedule(const task_id& id, task_updates& task,
                             time_point at) {
  if (!attached_ || task.pending.empty() || !task.pending.front().durable
      || held_.contains(id))
    return;
  task.due = at;
  due_.emplace(at, id);
}

void status_stream::unschedule(const task_id& id, task_updates& task) {
  if (!task.due)
    return;
  due_.erase({*task.due, id});
  task.due.reset();
}

} // namespace agora
