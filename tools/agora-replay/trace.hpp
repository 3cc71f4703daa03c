// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/resources.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

// Public workload traces. The readers fail with invalid_argument, naming the
// line.

namespace agora::load {

/// What each task of a job needs.
struct task_shape {
  resources amount;
  /// It is spread, and served before all others.
  bool is_service = false;
};

/// A parallel job. Times are in the trace's ticks.
struct trace_job {
  int64_t submitted = 0;
  /// Negative if it never ends.
  int64_t run_time = 0;
  /// What backfill plans with: the requested time, at least the run time.
  int64_t estimate = 0;
  uint32_t processors = 0;
  /// The index in the trace's shapes, if it has any.
  size_t shape = 0;
};

struct job_trace {
  uint32_t processors = 0;
  /// By submit time.
  std::vector<trace_job> jobs = {};
  /// Jobs whose size or times are unknown.
  size_t skipped = 0;
  std::chrono::milliseconds tick = std::chrono::seconds{1};
  /// A cluster's history has these two in place of equal processors.
  std::vector<resources> agents = {};
  std::vector<task_shape> shapes = {};
};

/// Reads the Standard Workload Format. If `processors` is 0, the cluster's size
/// is the header's MaxProcs or MaxNodes.
result<job_trace> read_swf(std::string_view text, uint32_t processors = 0);

/// A node or a task of Alibaba's GPU trace of 2023.
struct gpu_record {
  /// A fraction of a GPU counts as a whole one.
  resources amount;
  /// A node's GPU model, or those that a task accepts; empty for any.
  std::vector<std::string> models = {};
};

result<std::vector<gpu_record>> read_alibaba_nodes(std::string_view text);
result<std::vector<gpu_record>> read_alibaba_tasks(std::string_view text);

} // namespace agora::load
