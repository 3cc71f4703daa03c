// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <system_error>

namespace agora {

/// Creates `path` and its missing parents with exactly `mode`, whatever the
/// umask is. Directories that exist keep their mode.
std::error_code make_directories(const std::filesystem::path& path,
                                 mode_t mode);

} // namespace agora
