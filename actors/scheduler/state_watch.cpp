// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/state_watch.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

namespace agora {

void state_watch::begin() {
  stop();
  phase_ = phase::opening;
}

void state_watch::opened(uint64_t from) {
  if (phase_ != phase::opening)
    return;
  phase_ = phase::listing;
  from_ = from;
}

void state_watch::stop() {
  phase_ = phase::away;
  held_back_.clear();
  after_.clear();
}

void state_watch::listed(session::StateList page) {
  if (phase_ != phase::listing)
    return;
  std::set<std::string> present;
  for (auto& value : *page.mutable_values()) {
    auto known = known_.find(value.key());
    present.insert(value.key());
    // An older cluster's backup may have brought an older version back.
    if (known == known_.end() || known->second != value.version())
      hold_back(
        {value.key(), value.version(), std::move(*value.mutable_value())});
  }
  // What the watcher knows of this page's keys, and is not in it, was erased.
  for (auto known = known_.upper_bound(after_);
       known != known_.end()
       && (!page.has_next() || known->first <= page.next());
       ++known)
    if (present.count(known->first) == 0)
      hold_back({known->first, from_, std::nullopt});
  if (page.has_next()) {
    after_ = page.next();
    return;
  }
  tell_held_back();
  phase_ = phase::live;
}

void state_watch::changed(session::StateChange what) {
  state_change change{what.key(), what.version(), std::nullopt};
  if (what.has_value())
    change.value = std::move(*what.mutable_value());
  if (phase_ == phase::opening || phase_ == phase::listing)
    return hold_back(std::move(change));
  // The changes of a transaction share a version.
  if (phase_ != phase::live || change.version < told_)
    return;
  told_ = change.version;
  tell(std::move(change));
}

void state_watch::hold_back(state_change what) {
  auto [at, first] = held_back_.try_emplace(what.key, what);
  if (!first && at->second.version < what.version)
    at->second = std::move(what);
}

void state_watch::tell_held_back() {
  std::vector<state_change> all;
  for (auto& [key, change] : std::exchange(held_back_, {}))
    all.push_back(std::move(change));
  // What was erased before the watch has a version of all of them: it comes
  // behind what was stored by then.
  std::stable_sort(all.begin(), all.end(), [](auto& left, auto& right) {
    return left.version != right.version
             ? left.version < right.version
             : left.value.has_value() > right.value.has_value();
  });
  told_ = from_;
  for (auto& change : all) {
    told_ = std::max(told_, change.version);
    tell(std::move(change));
  }
}

void state_watch::tell(state_change what) {
  if (what.value) {
    auto [known, first] = known_.try_emplace(what.key, what.version);
    if (!first && known->second == what.version)
      return;
    known->second = what.version;
  } else if (known_.erase(what.key) == 0) {
    return; // The watcher never knew it.
  }
  changes_.push_back(std::move(what));
}

std::vector<state_change> state_watch::take_changes() {
  return std::exchange(changes_, {});
}

} // namespace agora
