// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/batch/job.hpp"

#include "agora/v1/demands.pb.h"
#include "agora/v1/tasks.pb.h"

namespace agora {

/// What a task of `run` or `batch` asks of the allocator. Jobs with equal
/// requests share a demand.
struct task_request {
  job_size size;
  job_precedence precedence;
  /// The agent on which it has just failed, or empty.
  std::string avoided_agent = {};

  friend auto operator<=>(const task_request&, const task_request&) = default;

  /// Whether it waits for its demand's offers. Ordinary offers come sooner, but
  /// they ignore priorities, and would scatter tasks over the agents with GPUs.
  bool needs_demand() const {
    return size.gpus > 0 || precedence != job_precedence{};
  }

  /// Differs between requests that differ.
  std::string demand_name() const;

  v1::Demand to_demand(const std::string& label, size_t count) const;

  /// Replaces the task's resources, and marks it as preemptible if it is.
  void apply_to(v1::TaskInfo& task) const;
};

} // namespace agora
