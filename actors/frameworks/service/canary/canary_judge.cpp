// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/canary/canary_judge.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr auto silent_balancers_text = "the balancers report no figures";

bool is_common_outage(const error_tally& tally) {
  return 2 * tally.canary.errors > tally.canary.requests
         && 2 * tally.expected_errors
              > static_cast<double>(tally.canary.requests);
}

/// What keeps the figures from passing a step; empty for nothing.
std::string traffic_obstacle(const Canary& policy,
                             const canary_evidence& seen) {
  const auto& counts = seen.whole.canary;
  if (policy.min_requests() > 0 && seen.coverage < traffic_coverage::partial)
    return silent_balancers_text;
  if (counts.requests < policy.min_requests())
    return "it has had fewer than " + std::to_string(policy.min_requests())
           + " requests (minRequests)";
  if (seen.whole.excess_rate() > policy.max_error_percent() / 100)
    return "it fails more requests than maxErrorPercent allows";
  // An outage of both versions is not the canary's fault, but proves nothing.
  if (is_common_outage(seen.recent)
      || (is_common_outage(seen.whole)
          && counts.requests - counts.errors < policy.min_requests()))
    return "both versions fail most requests";
  return {};
}

double unanswered_share(const traffic_counts& counts) {
  return static_cast<double>(counts.unanswered)
         / std::max(static_cast<double>(counts.requests + counts.unanswered),
                    1.0);
}

/// A request that hangs is an error only once a proxy or its client gives up.
/// The share of those that are merely slow falls as the step goes on.
/// @param overtime Since the step's `seconds` ended.
bool may_hang(const Canary& policy, const CanaryRecord& record,
              const error_tally& tally, timestamp overtime) {
  // Long polls look the same, so without the old version to compare with, it
  // waits only until HAProxy's timeouts have been reported.
  constexpr timestamp timeouts_known_after = 70'000;
  if (step_of(record).percent() == 100 && overtime >= timeouts_known_after)
    return false;
  return unanswered_share(tally.canary) - unanswered_share(tally.stable)
         > std::max(policy.max_error_percent(), 1.0) / 100;
}

} // namespace

std::optional<timestamp> step_end(const CanaryRecord& record) {
  if (!record.has_shifted_at() || !step_of(record).has_seconds())
    return std::nullopt;
  return record.shifted_at() + milliseconds_of(step_of(record).seconds());
}

const char* state_name(const CanaryRecord& record) {
  if (!record.has_shifted_at())
    return record.has_entered_at() ? "starting" : "halted";
  return step_of(record).has_seconds() ? "observing" : "paused";
}

std::string instance_obstacle(const CanaryRecord& record,
                              const canary_evidence& seen) {
  if (record.has_crash())
    return record.crash();
  if (seen.available < seen.wanted)
    return std::to_string(seen.available) + " of " + std::to_string(seen.wanted)
           + " new instances are available";
  return {};
}

canary_verdict judge_canary(const Canary& policy, const CanaryRecord& record,
                            const canary_evidence& seen, timestamp now) {
  using enum canary_verdict::action;
  for (const auto* tally : {&seen.whole, &seen.recent})
    if (tally->proves_excess(policy.max_error_percent() / 100))
      return {roll_back, tally->text()};
  if (seen.blame_at && *seen.blame_at <= now)
    return {roll_back, record.crash()};
  auto obstacle = instance_obstacle(record, seen);
  // Until a balancer has reported, it is not known whether weights apply.
  if (obstacle.empty() && !record.balanced()
      && seen.coverage == traffic_coverage::silent)
    obstacle = silent_balancers_text;
  auto end = step_end(record);
  if (record.has_shifted_at() && (!end || now < *end))
    return {wait, obstacle};
  if (obstacle.empty() && end && is_judged_by_requests(record))
    obstacle = traffic_obstacle(policy, seen);
  if (obstacle.empty() && end && is_judged_by_requests(record)
      && may_hang(policy, record, seen.whole, now - *end))
    obstacle = "too many of its requests still wait for an answer";
  if (obstacle.empty())
    return {end ? pass : shift};
  auto since = std::max(end.value_or(record.entered_at()), seen.watched_since);
  if (now < since + milliseconds_of(policy.deadline_seconds()))
    return {wait, obstacle};
  return {roll_back,
          "deadlineSeconds is over, and " + obstacle
            + (seen.whole.canary.requests > 0 ? ": " + seen.whole.text() : "")};
}

} // namespace agora::service
