// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/balancing/traffic_split.hpp"

#include <algorithm>

namespace agora::service {

void apply_split(const traffic_split& split, catalog::Service& entry) {
  using catalog::Instance;
  auto is_partial = split.percent > 0 && split.percent < 100;
  if (is_partial && !split.is_weighted)
    return;
  auto is_preferred = [&](const Instance& one) {
    return (one.config() == split.config) == (split.percent >= 100);
  };
  auto serves = [](const Instance& one) {
    return one.state() == Instance::READY || one.was_ready();
  };
  // Either version is better than none, but 0 % is a promise.
  auto withholds
    = split.percent == 0
      || std::ranges::any_of(entry.instances(), [&](const Instance& one) {
           return is_preferred(one) && serves(one);
         });
  for (auto& one : *entry.mutable_instances()) {
    if (one.config() == split.config)
      one.set_canary_percent(split.percent);
    if (!withholds || is_preferred(one))
      continue;
    one.clear_was_ready();
    if (one.state() == Instance::READY) {
      one.set_state(Instance::STARTING);
      one.set_needs_weight(true);
    }
  }
}

} // namespace agora::service
