// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/backup/backup_schedule.hpp"

#include <algorithm>

namespace agora::backup {

using std::chrono::nanoseconds;

nanoseconds time_until_due(const schedule_status& state, wall_time now) {
  // A clock that was set back must not suspend the backups.
  if (!state.newest || *state.newest > now)
    return {};
  return std::max<nanoseconds>(state.interval - (now - *state.newest), {});
}

nanoseconds retry_pause(nanoseconds interval, uint32_t failures) {
  constexpr uint32_t longest_minutes = 15;
  return std::min<nanoseconds>(
    interval, std::chrono::minutes{std::clamp(failures, 1U, longest_minutes)});
}

std::map<std::string, double> schedule_metrics(const schedule_status& state,
                                               wall_time now) {
  using seconds = std::chrono::duration<double>;
  std::map<std::string, double> all{
    {"master/backup_interval_secs", seconds{state.interval}.count()}};
  if (state.interval == nanoseconds::zero())
    return all;
  const seconds age = now - state.newest.value_or(state.started);
  all["master/backup_age_secs"] = std::max(age.count(), 0.0);
  all["master/backup_failing"] = state.problem.empty() ? 0 : 1;
  all["master/backup_failures"] = static_cast<double>(state.failures);
  all["master/backup_files"] = static_cast<double>(state.files);
  all["master/backup_bytes"] = static_cast<double>(state.bytes);
  return all;
}

} // namespace agora::backup
