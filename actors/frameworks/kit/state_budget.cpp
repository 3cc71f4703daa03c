// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/state_budget.hpp"

#include "runtime/json/json_value.hpp"

#include <algorithm>

namespace agora::kit {

void state_budget::set_masters_limits(const std::string& json) {
  auto limits = parse_json(json);
  auto read = [&](const char* name, size_t& into) {
    if (limits && (*limits)[name].number() >= 1)
      into = static_cast<size_t>((*limits)[name].number());
  };
  read("valueBytes", value_bytes_limit_);
  read("keys", masters_limit_.keys);
  read("bytes", masters_limit_.bytes);
}

state_size state_budget::limit() const {
  return {std::min(masters_limit_.keys, own_limit_.keys),
          std::min(masters_limit_.bytes, own_limit_.bytes)};
}

size_t state_budget::change_limit() const {
  // Measured: a release of many small variables takes about 8 at its peak.
  constexpr size_t memory_per_byte = 16;
  return std::clamp(std::min(limit().bytes / 10, memory_ / memory_per_byte),
                    atomic_change_limit.bytes, journaled_change_limit);
}

void state_budget::count(const std::string& key,
                         std::optional<size_t> value_bytes) {
  auto entry = sizes_.try_emplace(key).first;
  bytes_ -= entry->second;
  entry->second = value_bytes ? key.size() + *value_bytes : 0;
  bytes_ += entry->second;
  if (!value_bytes)
    sizes_.erase(entry);
}

bool state_budget::can_store(const std::string& key, size_t value_bytes) const {
  auto old = sizes_.find(key);
  auto before = old != sizes_.end() ? old->second : 0;
  auto after = key.size() + value_bytes;
  if (after <= before)
    return true;
  auto parts = (after - before) / value_bytes_limit_;
  return fullness({parts + (before == 0 ? 1 : 0), after - before}) <= 1;
}

double state_budget::fullness(state_size growth) const {
  auto share = [](size_t used, size_t most) {
    return static_cast<double>(used) / static_cast<double>(most);
  };
  return std::max(share(sizes_.size() + growth.keys, limit().keys),
                  share(bytes_ + growth.bytes, limit().bytes));
}

status state_budget::check_new_work(state_size growth) const {
  return check_share(growth, 0.75);
}

status state_budget::check_reserve(state_size growth) const {
  return check_share(growth, 0.9);
}

status state_budget::check_share(state_size growth, double share) const {
  growth.keys += growth.bytes / value_bytes_limit_;
  if (fullness(growth) < share)
    return {};
  return fail(errc::limit_reached,
              "the scheduler's state would be nearly full: it may have "
                + std::to_string(limit().keys) + " keys and "
                + std::to_string(limit().bytes >> 10)
                + " KiB. Delete something, or raise the masters' "
                  "keyed-framework-state-keys and keyed-framework-state-limit");
}

size_t state_budget::history_limit(size_t wanted) const {
  constexpr size_t record_bytes = 1024;
  constexpr size_t divisor = 16;
  auto records = std::min(limit().keys, limit().bytes / record_bytes);
  return std::clamp<size_t>(records / divisor, 1, wanted);
}

} // namespace agora::kit
