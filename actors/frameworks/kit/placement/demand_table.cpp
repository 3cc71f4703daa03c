// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/placement/demand_table.hpp"

#include "actors/frameworks/kit/placement/offer_round.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace agora::kit {

namespace {

using v1::DemandStatus;

constexpr timestamp rotation_interval = 500;
/// A scheduler whose log was behind within this time states few demands. It
/// declines most offers, and the master would search for their room each time.
constexpr timestamp backlog_memory = 1'000;
constexpr size_t slots_during_backlog = 8;
/// The pause after a refusal grows from 100 ms to 6.4 s.
constexpr timestamp first_refusal_pause = 100;
constexpr uint32_t refusal_doublings = 6;

const char* phrase_of(DemandStatus::State state) {
  switch (state) {
    case DemandStatus::NEVER_FITS:
      return "it would not fit even an empty cluster";
    case DemandStatus::HOLDING:
      return "the master is collecting room for it";
    case DemandStatus::PREEMPTING:
      return "tasks are being preempted for it";
    case DemandStatus::OFFERED:
      return "its room is on offer";
    case DemandStatus::REFUSED:
      return "the master refuses its demand";
    default:
      return "the master has no room for it yet";
  }
}

} // namespace

void demand_table::take_statuses(const v1::scheduler::Event::Demands& news) {
  for (const auto& reported : news.statuses()) {
    auto* found = find_stated(reported.name());
    if (found == nullptr)
      continue;
    auto& one = *found;
    one.status = reported;
    // A policy may change, and a new role takes a moment to become valid.
    if (reported.state() == DemandStatus::REFUSED)
      delay(one, now_
                   + (first_refusal_pause
                      << std::min(one.refusals++, refusal_doublings)));
  }
}

bool demand_table::want(const std::string& key, task_class kind,
                        const std::string& role) {
  auto& one = entries_[key];
  if (one.number != 0) {
    if (stated_.contains(one.number))
      changed_.insert(one.number);
    return false;
  }
  one = {key, ++last_number_, kind, role};
  delay(one, now_ + (kind.needs_demand() ? 0 : demand_delay));
  if (!kind.needs_demand())
    ++ordinary_roles_[role];
  return true;
}

void demand_table::refresh() {
  for (const auto& [number, one] : stated_)
    changed_.insert(number);
}

void demand_table::postpone(const std::string& key, timestamp from) {
  auto found = entries_.find(key);
  if (found == entries_.end())
    return;
  if (auto& one = found->second; stated_.contains(one.number))
    changed_.insert(one.number);
  else if (!one.kind.needs_demand())
    delay(one, from + demand_delay);
}

void demand_table::withdraw(const std::string& key) {
  auto gone = entries_.extract(key);
  if (gone.empty())
    return;
  auto& one = gone.mapped();
  unlist(one);
  if (!one.kind.needs_demand() && --ordinary_roles_.at(one.role) == 0)
    ordinary_roles_.erase(one.role);
}

demand_table::entry* demand_table::find_stated(const std::string& name) const {
  uint64_t number = 0;
  std::from_chars(name.data(), name.data() + name.size(), number);
  auto found = stated_.find(number);
  return found != stated_.end() ? found->second : nullptr;
}

void demand_table::delay(entry& one, timestamp until) {
  unlist(one);
  one.due = until;
  delayed_[{until, one.number}] = &one;
}

void demand_table::unlist(entry& one) {
  delayed_.erase({one.due, one.number});
  queued_.erase(one.position());
  changed_.erase(one.number);
  if (stated_.erase(one.number) > 0)
    withdrawn_.insert(one.number);
}

/// Demands that get nothing must not keep the others from the master. The
/// older half stays, because a demand's age protects it from starvation.
void demand_table::rotate() {
  std::vector<entry*> idle;
  size_t rank = 0;
  for (const auto& [number, one] : stated_) {
    auto is_young = ++rank > slots() / 2;
    if (one->status.state() == DemandStatus::NEVER_FITS
        || (is_young && one->status.state() == DemandStatus::WAITING))
      idle.push_back(one);
  }
  idle.resize(std::min(idle.size(), queued_.size()));
  for (auto* one : idle)
    unlist(*one);
  fill_slots();
  for (auto* one : idle) {
    ++one->turns;
    queued_[one->position()] = one;
  }
}

size_t demand_table::slots() const {
  return backlog_until_ != 0 ? slots_during_backlog : stated_demands_limit;
}

void demand_table::fill_slots(bool only_urgent) {
  while (!queued_.empty() && stated_.size() < slots()) {
    if (const auto& kind = queued_.begin()->second->kind;
        only_urgent && !kind.needs_demand() && kind.priority <= 0)
      return;
    auto* one = queued_.extract(queued_.begin()).mapped();
    stated_[one->number] = one;
    changed_.insert(one->number);
  }
}

void demand_table::flush() {
  // After a step back of the clock, the deadlines would lie far ahead.
  auto horizon = now_ < std::exchange(flushed_at_, now_) ? INT64_MAX : now_;
  while (!delayed_.empty() && delayed_.begin()->second->due <= horizon) {
    auto* one = delayed_.extract(delayed_.begin()).mapped();
    queued_[one->position()] = one;
  }
  if (commits_.bytes()
      >= (backlog_until_ != 0 ? caught_up_bytes : launch_backlog_bytes))
    backlog_until_ = now_ + backlog_memory;
  else if (backlog_until_ <= horizon)
    backlog_until_ = 0;
  // Ordinary tasks then wait for the log, not for room. If each one that is
  // placed freed its slot at once, the master would search for all of them.
  fill_slots(backlog_until_ != 0);
  if (!queued_.empty() && rotate_at_ <= horizon) {
    rotate_at_ = now_ + rotation_interval;
    rotate();
  }
  std::vector<v1::Demand> changes;
  for (auto number : std::exchange(withdrawn_, {})) {
    changes.emplace_back().set_name(std::to_string(number));
    changes.back().set_count(0);
  }
  for (auto number : std::exchange(changed_, {})) {
    auto& one = *stated_.at(number);
    changes.emplace_back(describe_(one.key)).set_name(std::to_string(number));
    // The master sends no status for it, and it must still yield its slot.
    if (changes.back().count() == 0) {
      one.status.Clear();
      one.status.set_state(DemandStatus::WAITING);
    }
  }
  if (!changes.empty())
    commits_.call(calls::set_demands(std::move(changes)));
}

std::optional<timestamp> demand_table::next_deadline() const {
  auto next
    = std::min(delayed_.empty() ? INT64_MAX : delayed_.begin()->second->due,
               queued_.empty() ? INT64_MAX : rotate_at_);
  return next != INT64_MAX ? std::optional{next} : std::nullopt;
}

std::string demand_table::name_of(const std::string& key) const {
  auto found = entries_.find(key);
  return found != entries_.end() ? std::to_string(found->second.number) : "";
}

std::string demand_table::key_of(const std::string& name) const {
  const auto* found = find_stated(name);
  return found != nullptr ? found->key : "";
}

std::string demand_table::explain(const std::string& key) const {
  auto found = entries_.find(key);
  if (found == entries_.end())
    return {};
  const auto& one = found->second;
  if (!one.status.has_name())
    return {};
  const auto& detail = one.status.message();
  return phrase_of(one.status.state())
         + (detail.empty() ? "" : " (" + detail + ")");
}

std::string demand_table::obstacle_code(const std::string& key) const {
  auto found = entries_.find(key);
  return found != entries_.end() ? found->second.status.code() : "";
}

bool demand_table::never_fits(const std::string& key) const {
  auto found = entries_.find(key);
  return found != entries_.end()
         && found->second.status.state() == DemandStatus::NEVER_FITS;
}

} // namespace agora::kit
