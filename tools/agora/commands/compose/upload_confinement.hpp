// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/isolation/host_program.hpp"

#include <filesystem>

// How a master's child opens what a user has sent.

namespace agora::compose {

/// From now on, it can read only the system's programs besides `writable`.
status
confine_with_programs(const std::vector<std::filesystem::path>& writable);

/// A small input may unpack without end. So the program has limits of time and
/// memory, and ends with this process, whose files the master measures.
/// @param words The first is the program's name.
host_program unpacker(const std::vector<std::string>& words);

} // namespace agora::compose
