// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/checks/reach_table.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

using reach_duration = steady_time::duration;

constexpr reach_duration quick_reach_poll = std::chrono::milliseconds{10};
constexpr reach_duration slow_reach_poll = std::chrono::milliseconds{100};
constexpr reach_duration longest_reach_pause = std::chrono::seconds{2};
/// A lost SYN must not hold a release up, nor a busy server pass for dead.
constexpr reach_duration shortest_reach_timeout
  = std::chrono::milliseconds{250};
constexpr reach_duration longest_reach_timeout = std::chrono::seconds{5};

} // namespace

void reach_table::put(const std::string& name, const service_ptr& service,
                      const std::set<int>& routed) {
  const auto& listed
    = service ? *service : catalog::Service::default_instance();
  std::set<key> ended;
  for (auto at = targets_.lower_bound({name, "", 0});
       at != targets_.end() && std::get<0>(at->first) == name; ++at)
    ended.insert(ended.end(), at->first);
  for (int i = 0; i < listed.definition().ports_size(); ++i) {
    if (!listed.definition().ports(i).is_watched())
      continue;
    for (const auto& one : listed.instances()) {
      if (i >= one.ports_size() || one.ports(i) == 0
          || one.ports(i) > UINT16_MAX
          || !(one.awaits_answer() || is_serving(one) || serves_by_weight(one)))
        continue;
      const key which{name, one.id(), i};
      ended.erase(which);
      put(which, {one.is_displaced() ? "" : one.address(),
                  static_cast<uint16_t>(one.ports(i)), routed.contains(i),
                  one.awaits_answer()});
    }
  }
  for (const auto& which : ended)
    erase(which);
}

void reach_table::put(const key& which, target wanted) {
  if (auto known = targets_.find(which);
      known != targets_.end() && known->second.address == wanted.address
      && known->second.port == wanted.port
      && known->second.is_routed == wanted.is_routed) {
    known->second.is_awaited = wanted.is_awaited;
    return note_listing(which, known->second);
  }
  erase(which);
  // No release waits for a balancer that would send it nothing.
  wanted.answers = !wanted.is_routed;
  wanted.is_down = wanted.is_routed && wanted.address.empty();
  if (!wanted.answers && !wanted.is_down)
    due_.emplace(wanted.due, which);
  note_listing(which, targets_[which] = std::move(wanted));
}

void reach_table::erase(const key& which) {
  if (auto known = targets_.extract(which))
    due_.erase({known.mapped().due, which});
  target unlisted;
  unlisted.answers = true;
  note_listing(which, unlisted);
}

void reach_table::note_listing(const key& which, const target& one) {
  const auto& name = std::get<0>(which);
  auto at = listed_.try_emplace(name.substr(0, name.find('/'))).first;
  auto& listed = at->second;
  auto note = [&](std::set<key>& keys, bool is_member) {
    if (is_member ? keys.insert(which).second : keys.erase(which) != 0)
      listed.version = ++last_version_;
  };
  note(listed.awaited, one.is_awaited);
  note(listed.down, one.is_down);
  note(listed.unknown, !one.answers && !one.is_down);
  if (listed.awaited.empty() && listed.down.empty() && listed.unknown.empty())
    listed_.erase(at);
}

std::vector<probe> reach_table::take_probes(steady_time now) {
  std::vector<probe> probes;
  while (!due_.empty() && due_.begin()->first <= now
         && open_.size() < open_limit) {
    auto which = due_.extract(due_.begin()).value().second;
    auto& one = targets_.at(which);
    if (one.failures == 0)
      one.tried_since = now;
    auto timeout
      = one.answers ? longest_reach_timeout
                    : std::clamp(2 * (now - one.tried_since),
                                 shortest_reach_timeout, longest_reach_timeout);
    if (!one.answers && !one.is_down)
      hurried_until_ = now + slow_reach_poll;
    one.open = ++last_probe_;
    probes.push_back({one.open,
                      one.address,
                      {one.port},
                      std::chrono::ceil<std::chrono::milliseconds>(timeout)});
    open_.emplace(one.open, std::move(which));
  }
  poll_at_ = now + (now < hurried_until_ ? quick_reach_poll : slow_reach_poll);
  return probes;
}

void reach_table::take_result(const probe_result& ended, steady_time now) {
  constexpr uint32_t failures_limit = 3;
  constexpr int pause_divisor = 20;
  auto asked = open_.extract(ended.id);
  auto found = asked ? targets_.find(asked.mapped()) : targets_.end();
  if (found == targets_.end() || found->second.open != ended.id)
    return;
  auto& one = found->second;
  auto tried = now - one.tried_since;
  one.open = 0;
  one.due = now
            + std::clamp(tried / pause_divisor, 2 * quick_reach_poll,
                         longest_reach_pause);
  if (ended.outcome == probe_outcome::answered) {
    one.answers = true;
    one.is_down = false;
    one.failures = 0;
    one.due = now + watch_interval;
  } else if ((ended.outcome != probe_outcome::unknown || !one.answers)
             && ++one.failures >= failures_limit && tried >= down_after) {
    one.answers = false;
    one.is_down = true;
  } else if (one.answers) {
    one.due = now + down_after / failures_limit;
  }
  due_.emplace(one.due, found->first);
  note_listing(found->first, one);
}

std::optional<steady_time> reach_table::next_deadline() const {
  if (open_.empty() && due_.empty())
    return std::nullopt;
  auto next = open_.empty() ? steady_time::max() : poll_at_;
  return due_.empty() || open_.size() >= open_limit
           ? next
           : std::min(next, due_.begin()->first);
}

void reach_table::report(const std::string& framework,
                         catalog::Report& to) const {
  auto found = listed_.find(framework);
  if (found == listed_.end())
    return;
  const auto& listed = found->second;
  auto has_room = [&] {
    return to.reaches_size() < report_limit;
  };
  auto add = [&](const key& which, bool answers, bool is_down) {
    auto& entry = *to.add_reaches();
    entry.set_instance(std::get<1>(which));
    entry.set_port(std::get<2>(which));
    entry.set_answers(answers);
    entry.set_is_down(is_down);
  };
  // Neither an outage nor a restart, after which nothing is known, may crowd
  // out what a release waits for.
  std::set<std::string_view> released;
  for (auto next = listed.awaited.begin();
       next != listed.awaited.end() && has_room(); ++next) {
    const auto& name = std::get<0>(*next);
    if (!released.insert(name).second)
      continue;
    for (auto at = targets_.lower_bound({name, "", 0});
         at != targets_.end() && std::get<0>(at->first) == name && has_room();
         ++at)
      if (const auto& one = at->second; one.is_awaited || !one.answers)
        add(at->first, one.answers, one.is_down);
  }
  for (const auto* keys : {&listed.down, &listed.unknown})
    for (auto at = keys->begin(); at != keys->end() && has_room(); ++at)
      if (!released.contains(std::get<0>(*at)))
        add(*at, false, keys == &listed.down);
}

uint64_t reach_table::version_of(const std::string& framework) const {
  auto found = listed_.find(framework);
  return found != listed_.end() ? found->second.version : 0;
}

} // namespace agora::discovery
