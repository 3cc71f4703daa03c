// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

namespace agora::jobs {

/// What keeps one scheduler's memory bounded. Bytes include the indexes.
struct job_limits {
  /// Deployments beyond these are refused.
  size_t jobs = 25'000;
  size_t definition_bytes = size_t{96} << 20;
  /// Beyond these, manual runs are refused and others are skipped.
  size_t active_runs = 50'000;
  size_t active_runs_per_job = 1'000;
  size_t active_bytes = size_t{128} << 20;
  /// Tasks at one time. Further attempts wait.
  size_t attempts = 50'000;
  /// Beyond this, the job with the most ended runs loses its oldest.
  size_t history_bytes = size_t{32} << 20;
  /// The latest idempotency keys that are remembered.
  size_t request_keys = 10'000;
};

/// A tenant's scheduler has 128 MiB for its apps and jobs together.
inline constexpr job_limits tenant_job_limits{.jobs = 2'000,
                                              .definition_bytes = size_t{6}
                                                                  << 20,
                                              .active_runs = 2'000,
                                              .active_runs_per_job = 200,
                                              .active_bytes = size_t{8} << 20,
                                              .attempts = 2'000,
                                              .history_bytes = size_t{6} << 20,
                                              .request_keys = 2'000};

} // namespace agora::jobs
