// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

// A task with this label gets the path of a file in its sandbox. What it writes
// there returns as the `data` of its terminal status.

#include "agora/v1/tasks.pb.h"

#include <algorithm>

namespace agora {

inline constexpr const char* task_output_label = "agora.output";
inline constexpr const char* task_output_variable = "AGORA_JOB_OUTPUT";
inline constexpr const char* task_output_file = ".agora-output";

/// The agent sends one byte more, so that the scheduler sees an excess.
inline constexpr size_t task_output_bytes = size_t{16} * 1024;

inline bool has_output_file(const v1::TaskInfo& task) {
  return std::ranges::count(task.labels().labels(), task_output_label,
                            &v1::Label::key)
         > 0;
}

} // namespace agora
