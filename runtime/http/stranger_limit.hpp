// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <string_view>

namespace agora {

/// Limits the rate of requests without a valid credential.
///
/// All clients of a balancer have its address, so they are told apart by
/// X-Forwarded-For. Anybody can send that header, so one address also has a
/// limit for all its clients, ten times as high.
class stranger_limit {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// @param burst Requests at once; a tenth of it each second. 0: no limit.
  explicit stranger_limit(size_t burst) : burst_(burst) {
    // nop
  }

  /// Counts the request, unless it is beyond a limit.
  bool admits(const std::string& address, std::string_view forwarded_for,
              time_point now) {
    constexpr size_t client_bytes = 64;
    constexpr int clients_per_address = 10;
    if (burst_ == 0)
      return true;
    if (now >= swept_ + window) {
      std::erase_if(paid_until_, [&](const auto& entry) {
        return entry.second <= now;
      });
      swept_ = now;
    }
    auto cost = window / static_cast<int64_t>(burst_);
    // The address comes first, so that its invented clients fill no table.
    auto& all = entry_of(address);
    if (all + cost / clients_per_address > now + window)
      return false;
    auto& own = entry_of(address + " "
                         + std::string{forwarded_for.substr(0, client_bytes)});
    if (own + cost > now + window)
      return false;
    own = std::max(own, now) + cost;
    all = std::max(all, now) + cost / clients_per_address;
    return true;
  }

private:
  static constexpr std::chrono::nanoseconds window = std::chrono::seconds{10};
  static constexpr size_t entries_limit = 50'000;

  /// With a full table, new clients share one entry.
  time_point& entry_of(const std::string& key) {
    return paid_until_[paid_until_.size() < entries_limit
                           || paid_until_.contains(key)
                         ? key
                         : ""];
  }

  size_t burst_;
  /// The generic cell rate algorithm: each request moves its time on.
  std::map<std::string, time_point> paid_until_;
  time_point swept_;
};

} // namespace agora
