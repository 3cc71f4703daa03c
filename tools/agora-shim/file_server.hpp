// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

namespace agora::shim {

/// Runs a verb of runtime/process/files/file_commands.hpp with its arguments.
/// @returns the exit status; a failure's reason goes to standard error.
int serve_files(const std::vector<std::string>& words);

} // namespace agora::shim
