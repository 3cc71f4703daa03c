// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/disk_trend.hpp"

#include <algorithm>

namespace agora::doctor {

void disk_trend::add(std::chrono::steady_clock::time_point now,
                     uint64_t free_bytes) {
  if (samples_.empty() || now - samples_.back().at >= std::chrono::minutes{1})
    samples_.push_back({now, static_cast<double>(free_bytes)});
  while (now - samples_.front().at > std::chrono::hours{1})
    samples_.pop_front();
}

std::optional<std::chrono::seconds> disk_trend::full_in() const {
  if (samples_.size() <= 10)
    return std::nullopt;
  auto rate = [](const sample& from, const sample& to) {
    return (from.free_bytes - to.free_bytes)
           / std::chrono::duration<double>{to.at - from.at}.count();
  };
  const auto& middle = samples_[samples_.size() / 2];
  auto slower
    = std::min(rate(samples_.front(), middle), rate(middle, samples_.back()));
  if (slower < 2)
    return std::nullopt;
  return std::chrono::seconds{
    static_cast<int64_t>(samples_.back().free_bytes / slower)};
}

} // namespace agora::doctor
