// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/v1/commands.pb.h"

namespace agora {

using sandbox_file_list = google::protobuf::RepeatedPtrField<v1::SandboxFile>;

/// Of one command, or of one WRITE_FILES.
inline constexpr int sandbox_files_limit = 100;
inline constexpr size_t sandbox_files_bytes = size_t{512} << 10;

/// Checks the limits, and that the paths are plain, stay in the sandbox, and do
/// not overlap each other or the task's output.
/// @returns errc::invalid_argument, errc::too_large.
status check_sandbox_files(const sandbox_file_list& files);

} // namespace agora
