// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/backup/schedule_status.hpp"

#include <map>

namespace agora::backup {

/// The time until the next backup is due; zero if it is due now.
std::chrono::nanoseconds time_until_due(const schedule_status& state,
                                        wall_time now);

/// The pause after so many failures in a row. With none, it is the pause after
/// a start, in which the master catches up with the log.
std::chrono::nanoseconds retry_pause(std::chrono::nanoseconds interval,
                                     uint32_t failures);

/// By their names in /metrics/snapshot.
std::map<std::string, double> schedule_metrics(const schedule_status& state,
                                               wall_time now);

} // namespace agora::backup
