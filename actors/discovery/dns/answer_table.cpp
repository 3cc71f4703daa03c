// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/dns/answer_table.hpp"

#include <algorithm>

namespace agora::discovery {

void answer_table::put(const std::string& pool_name, const pool_ptr& changed) {
  settle(pool_name);
  if (changed)
    pools_[pool_name] = changed;
  else
    pools_.erase(pool_name);
}

void answer_table::answered(const std::string& pool_name, steady_time now) {
  if (pools_.contains(pool_name))
    unsettled_[pool_name] = now + ttl_;
}

void answer_table::settle(const std::string& pool_name) {
  auto answer = unsettled_.extract(pool_name);
  if (!answer)
    return;
  for (const auto& member : pools_.at(pool_name)->members)
    for (const auto& one : member->instances())
      if (is_serving(one) || one.has_number()) {
        auto& expiry = expiries_[server_name(one.id())];
        expiry = std::max(expiry, answer.mapped());
      }
}

output_report answer_table::review(const std::set<std::string>& draining,
                                   steady_time now) {
  std::erase_if(expiries_, [&](const auto& entry) {
    return entry.second <= now;
  });
  output_report report{.due = steady_time::max()};
  auto before = std::exchange(drain_ends_, {});
  for (const auto& name : draining) {
    auto [end, is_new] = before.try_emplace(name, earlier_answers_expire_);
    while (is_new && !unsettled_.empty())
      settle(std::string{unsettled_.begin()->first});
    if (is_new && expiries_.contains(name))
      end->second = std::max(end->second, expiries_.at(name));
    drain_ends_.insert(*end);
    if (now < end->second) {
      report.busy.insert(name);
      report.due = std::min(*report.due, end->second);
    }
  }
  return report;
}

} // namespace agora::discovery
