// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <filesystem>
#include <string>
#include <string_view>

namespace agora {

/// Replaces a file durably, and makes its directory if that is missing.
/// @param mode By default, only the owner can read it.
/// @returns errc::io_failed, naming the path.
status write_private_file(const std::filesystem::path& path,
                          std::string_view contents, unsigned mode = 0600);

/// A key, a token or certificates, in any encoding that an editor saves.
/// Fails as read_text_file does.
result<std::string> read_private_file(const std::filesystem::path& path);

} // namespace agora
