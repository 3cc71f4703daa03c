// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/history/catalog.hpp"

namespace agora::history {

struct replayed_segment {
  /// A unique key and the last serialized Event of each agent, task and
  /// executor that is alive, ordered by key.
  std::vector<std::pair<std::string, std::string>> alive;
  UsageTotals usage;
};

/// Folds a segment's events up to `until` over its checkpoint, and sums the
/// usage from `since_ns` on. Both are clipped to the segment's span.
result<replayed_segment> replay_segment(const store_reader& data,
                                        const Segment& segment,
                                        int64_t since_ns, position until);

void add_scaled(Amounts& sum, const Amounts& amounts, double factor);

/// Who may view this role sees the Event, or the names in the Usage.
const std::string& access_scope(const auto& item) {
  return item.has_scope() ? item.scope() : item.role();
}

} // namespace agora::history
