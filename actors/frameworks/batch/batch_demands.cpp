// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/batch_demands.hpp"

#include "actors/frameworks/batch/batch_planner.hpp"

#include <algorithm>
#include <limits>

namespace agora {

size_t free_slots(const job_table& table, size_t parallelism) {
  auto slots
    = parallelism == 0 ? std::numeric_limits<size_t>::max() : parallelism;
  return slots - std::min(slots, table.totals().active);
}

task_request request_of(const job_table::entry& waiting,
                        std::optional<job_table::time_point> now) {
  task_request request{waiting.what.size, waiting.what.precedence};
  if (now && waiting.attempts > 0
      && *now - waiting.ended_at < retry_elsewhere_for)
    request.avoided_agent = waiting.agent.value();
  return request;
}

std::map<task_request, size_t>
count_requests(const job_table& table, size_t parallelism, size_t lookahead,
               const demand_book& stated,
               std::optional<job_table::time_point> now) {
  std::map<task_request, size_t> counts;
  std::set<task_request> hopeless;
  auto slots = free_slots(table, parallelism);
  // Neighbours mostly ask for the same, and this runs after every job.
  auto last = counts.end();
  for (auto index : table.waiting()) {
    if (lookahead-- == 0)
      break;
    auto request = request_of(table.at(index), now);
    if (last != counts.end() && slots > 0 && last->first == request) {
      ++last->second;
      --slots;
      continue;
    }
    if (!counts.contains(request)) {
      if (counts.size() == batch_demands_limit)
        continue;
      auto state = stated.state_of(request.demand_name());
      if (state == v1::DemandStatus::NEVER_FITS
          || state == v1::DemandStatus::REFUSED)
        hopeless.insert(request);
    }
    if (hopeless.contains(request)) {
      // One is enough to hear of it when the cluster has grown.
      counts[request] = 1;
    } else if (slots == 0) {
      break;
    } else {
      last = counts.try_emplace(request).first;
      ++last->second;
      --slots;
    }
  }
  return counts;
}

} // namespace agora
