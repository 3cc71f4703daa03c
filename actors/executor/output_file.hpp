// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/tasks.pb.h"

#include <filesystem>

namespace agora {

/// Puts the task's output file into the `data` of its terminal status.
/// TASK_FINISHED becomes TASK_FAILED if the file exists and cannot be read.
void attach_output_file(const std::filesystem::path& sandbox,
                        v1::TaskStatus& finished);

} // namespace agora
