// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/master/master_reader.hpp"
#include "actors/notify/message_planner.hpp"
#include "actors/scheduler_survey/scheduler_survey.hpp"

namespace agora::notify {

/// Runs the whole doctor for the channels: the cluster, the schedulers and the
/// zones. It blocks, and serves one thread at a time.
class doctor_source {
public:
  reading read(mesos::master_reader& leader, bool is_secure,
               const std::stop_token& stop);

private:
  /// Unset if the drill has failed.
  std::optional<doctor::Diagnosis> zones_;
  std::chrono::steady_clock::time_point drill_due_;
};

} // namespace agora::notify
