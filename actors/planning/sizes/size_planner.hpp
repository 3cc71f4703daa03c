// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

#include "agora/history/queries.pb.h"

namespace agora {

/// What the history says about the tasks of one app or job. Memory is in MiB.
struct size_evidence {
  /// The days, in UTC, on which something was measured.
  uint32_t days = 0;
  double peak_mem = 0;
  /// The mean of a task in the busiest hour.
  double busy_cpus = 0;
  uint64_t memory_kills = 0;
  /// The highest limit at which a task was killed.
  double killed_mem = 0;

  /// Takes in a row whose periods are days. An app that has changed its role
  /// has several.
  void add(const history::Usage& row);
};

struct task_size {
  double cpus = 0;
  double mem = 0;

  bool operator==(const task_size&) const = default;
};

struct size_advice {
  task_size present;
  task_size advised;
  bool has_enough_data = false;
  /// Why the advice does not simply follow the use, in phrases.
  std::vector<std::string> notes = {};
};

/// An app or a job with its advice.
struct advice_row {
  std::string id;
  bool is_job = false;
  /// 0 for a job, which holds nothing between its runs.
  double instances = 0;
  size_evidence seen;
  size_advice advice;

  /// By all instances together; negative if they need more.
  task_size freed() const;
};

/// Advises a size for each task; docs/running/sizes.md has the rule.
/// @param definition An app's or a job's, with `cpus` and `mem`.
/// @param min_days With fewer days of evidence, only a kill changes the size.
size_advice plan_size(const json_value& definition, const size_evidence& seen,
                      uint32_t min_days);

} // namespace agora
