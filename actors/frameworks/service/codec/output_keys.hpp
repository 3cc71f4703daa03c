// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>

namespace agora::service {

/// What GET adds to a definition, and what older versions stored unused.
inline constexpr std::array output_keys{
  "deployments",   "lastTaskFailure", "matchingAgents", "readinessCheckResults",
  "taskRateLimit", "taskStats",       "tasks",          "tasksHealthy",
  "tasksRunning",  "tasksStaged",     "tasksStats",     "tasksUnhealthy",
  "tasksUnknown",  "version",         "versionInfo",    "imageDigests",
  "urls"};

} // namespace agora::service
