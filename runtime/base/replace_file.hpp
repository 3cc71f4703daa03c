// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <filesystem>
#include <string_view>

namespace agora {

/// Replaces a file so that readers see the old contents or the new, never a
/// part. It is not synced: for files that can be made again.
/// @returns errc::io_failed, naming the path.
status replace_file(const std::filesystem::path& path,
                    std::string_view contents);

} // namespace agora
