// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace agora {

/// Those of an image's VOLUMEs below which the overlay's `upper` directory has
/// a file that is not empty. What a task writes to a mount never gets there.
/// The work and the answer are bounded, and no link leads out of `upper`.
/// Blocks.
std::vector<std::string>
find_unkept_paths(const std::filesystem::path& upper,
                  const std::vector<std::string>& volumes);

} // namespace agora
