// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <filesystem>
#include <vector>

namespace agora {

/// Limits, by Landlock and for good, which files this thread and all that it
/// starts can open. In a directory of `writable` they can make only files,
/// directories and links. A further call can only take more away.
/// @param readable Those that do not exist are skipped.
/// @returns errc::permission_denied if the kernel lacks Landlock.
status confine_files(const std::vector<std::filesystem::path>& writable,
                     const std::vector<std::filesystem::path>& readable);

} // namespace agora
