// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/planning/drill_worker.pb.h"

#include <functional>

namespace agora::web {

/// With this as its only argument, `agorad` must call run_drill_worker.
inline constexpr std::string_view drill_worker_flag = "--drill-worker";

/// Collects a drill's input, and has another process of this program judge it,
/// without credentials, so that no workload can stall or crash the master.
/// Fails: errc::limit_reached while another drill runs, errc::timeout.
result<planning::DrillOutput>
drill_in_worker(const std::function<result<planning::DrillInput>()>& collect);

/// Reads a DrillInput from standard input, and prints its DrillOutput.
/// @returns the exit status.
int run_drill_worker();

} // namespace agora::web
