// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/doctor/runtime.pb.h"

#include <chrono>
#include <string>

namespace agora {

/// No healthy actor takes this long for a turn.
inline constexpr std::chrono::seconds stuck_turn{5};

/// Between the reports that a framework without an HTTP port sends the leader.
inline constexpr std::chrono::seconds runtime_report_interval{5};

/// The actors and lanes of this process. It asks no actor.
doctor::NodeRuntime runtime_report();

/// The same as metrics, in the text format of Prometheus.
std::string runtime_metrics_text();

} // namespace agora
