// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/v1/masters.pb.h"

#include <filesystem>
#include <string>
#include <vector>

namespace agora {

/// Opens a file below `directory`, which the kernel holds to it: neither ".."
/// nor a symbolic link leads out.
int open_beneath(int directory, const std::string& path);

/// The entries of a directory in a sandbox, by name; their `path` is the name.
/// Links are not followed, and owners are numbers.
/// @param path Relative to the sandbox; "." for itself.
/// @returns errc::not_found, errc::invalid_argument (it leads out, or is no
///          directory), errc::too_large beyond 100,000 entries.
result<std::vector<v1::FileInfo>>
list_directory(const std::filesystem::path& sandbox, const std::string& path);

} // namespace agora
