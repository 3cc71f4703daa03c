// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <filesystem>
#include <functional>

struct archive_entry;

namespace agora {

/// Refuses one entry as check_layer does.
status check_layer_entry(archive_entry* entry);

/// Reads a layer of an image, and refuses one with a name or a relative link
/// that leads out of its root. umoci would confine these without saying so.
/// @param count Gets the size of each entry before it is read. An error ends
/// it.
/// @returns errc::invalid_argument, naming the entry.
status check_layer(const std::filesystem::path& layer,
                   const std::function<status(uint64_t)>& count);

/// Writes the entries of a checked layer to a new tar archive. That leaves out
/// pax global headers, which Docker skips and umoci refuses.
/// @param check Is asked before each block. An error ends it.
/// @returns errc::io_failed.
status rewrite_layer(const std::filesystem::path& layer,
                     const std::filesystem::path& copy,
                     const std::function<status()>& check);

} // namespace agora
