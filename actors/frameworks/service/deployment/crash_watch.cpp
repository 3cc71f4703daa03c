// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/crash_watch.hpp"

#include "actors/frameworks/service/model/capacity.hpp"
#include "runtime/contract/stored_wording.hpp"

#include <algorithm>
#include <utility>

namespace agora::service {

namespace {

constexpr uint32_t crash_streak = 3;
constexpr timestamp slow_crash_run = 300'000;

/// @returns whether the service crashes slowly. In a large app some instances
///          fail for unrelated reasons, so it takes a streak for each.
bool note_slow_failure(service_entry& service, timestamp worked_for) {
  constexpr timestamp sound_run = 3'600'000;
  if (worked_for < slow_crash_run || worked_for >= sound_run)
    return false;
  auto now = service.failure.at();
  auto pause = now - worked_for - std::exchange(service.slow_failure_at, now);
  service.slow_failures = pause < sound_run ? service.slow_failures + 1 : 1;
  return service.slow_failures
         >= crash_streak * std::max<size_t>(service.instances.size(), 1);
}

} // namespace

v1::TaskCause cause_of(const FailureRecord& failure) {
  return failure.has_cause() && failure.cause_at() == failure.at()
           ? failure.cause()
           : stored_wording::cause_in(failure.message());
}

void note_crash(service_entry& service, const Spec& spec,
                timestamp worked_for) {
  auto& failure = service.failure;
  failure.set_restarts(failure.restarts() + 1);
  if (failure.streak() >= crash_streak)
    failure.set_recovery_run(
      std::max({failure.recovery_run(), trial_of(spec),
                std::min(2 * worked_for, slow_crash_run)}));
  if (note_slow_failure(service, worked_for))
    failure.set_recovery_run(
      std::max({failure.recovery_run(), trial_of(spec), 2 * worked_for}));
}

std::optional<timestamp> review_crash(service_context& context,
                                      service_entry& service, size_t wanted) {
  auto& failure = service.failure;
  if (!failure.has_recovery_run())
    return std::nullopt;
  std::optional<timestamp> next;
  size_t lasting = 0;
  auto is_replaced = false;
  for (const auto& [id, one] : service.instances) {
    if (one.record.config() != failure.config() || !one.is_proven())
      continue;
    if (has_lasted(one, failure.recovery_run(), context.now)) {
      ++lasting;
      is_replaced = is_replaced || one.record.staged_at() >= failure.at();
    } else if (!one.is_unknown()) {
      next = std::min(one.record.started_at() + failure.recovery_run(),
                      next.value_or(INT64_MAX));
    }
  }
  // After a scale-down, no instance replaces the failed one.
  if (!is_replaced && lasting < wanted)
    return next;
  failure.clear_recovery_run();
  context.table.save_failure(service);
  return std::nullopt;
}

bool is_crashing(const service_entry& service, const Spec& spec) {
  return service.failure.has_recovery_run()
         && service.failure.config() == spec.config();
}

bool has_lasted(const instance& which, timestamp least, timestamp now) {
  return which.is_proven() && !which.is_unknown()
         && (least == 0 || now - which.record.started_at() >= least);
}

} // namespace agora::service
