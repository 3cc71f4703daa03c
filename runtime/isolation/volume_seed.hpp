// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <filesystem>

namespace agora {

/// Gives an empty volume the files, owner and mode of the image's `directory`,
/// as Docker does. A copy that was interrupted is repeated. Callers for the
/// same volume wait for each other, and one in another process fails. Running
/// containers may change it meanwhile.
/// @param image A directory of the image cache.
/// @param copies False for only the owner and the mode.
/// @returns errc::io_failed.
status seed_volume(const std::filesystem::path& image,
                   const std::string& directory,
                   const std::filesystem::path& volume, bool copies = true);

} // namespace agora
