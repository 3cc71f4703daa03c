// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>

namespace agora {

/// The bytes that a directory takes on its file system, as du(1) counts them.
/// It follows no link. A tree too deep to scan counts as larger than any limit.
uint64_t disk_usage(const std::filesystem::path& directory);

} // namespace agora
