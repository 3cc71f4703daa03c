// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-replay/trace.hpp"

#include "agora/history/events.pb.h"

#include <array>
#include <map>
#include <optional>

namespace agora::load {

/// Whose task a job of the trace is.
struct task_owner {
  std::string role;
  /// The id of its app or job, or else of its framework.
  std::string id;
  bool is_app = false;

  // NOLINTNEXTLINE(modernize-use-nullptr): clang-tidy 14 misreads this.
  auto operator<=>(const task_owner&) const = default;
};

/// Makes a trace of a period of the history. Each task arrives when it was
/// launched, and runs as long as it did.
class history_trace {
public:
  history_trace(int64_t since_ns, int64_t until_ns)
    : since_ns_(since_ns), until_ns_(until_ns) {
    // nop
  }

  /// Takes the period's events of tasks, newest first.
  void take_event(const history::Event& event);

  /// After those, takes each task that had not ended at the period's start.
  void take_running(const history::Event& last);

  /// The trace, without agents, and the owner of each of its jobs.
  std::pair<job_trace, std::vector<task_owner>> finish() &&;

private:
  void add(const history::Event& task, int64_t start_ns);

  int64_t since_ns_;
  int64_t until_ns_;
  /// By framework and task. Unset if the task still ran at `until_ns_`.
  std::map<std::pair<std::string, std::string>, std::optional<int64_t>> ends_;
  std::map<std::pair<std::array<double, 4>, bool>, size_t> shape_numbers_;
  job_trace trace_{.tick = std::chrono::milliseconds{1}};
  std::vector<std::pair<trace_job, task_owner>> tasks_;
};

resources resources_of(const history::Amounts& amounts);

} // namespace agora::load
