// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/node/command_line.hpp"

#include <chrono>
#include <filesystem>
#include <memory>

namespace agora::history {

struct directory_settings;

struct history_flags {
  std::chrono::nanoseconds age = std::chrono::days{30};
  byte_size size{size_t{2} << 30};
  std::filesystem::path directory;
};

void add_history_options(command& cmd, history_flags& flags);

/// Null if the history is turned off.
/// @returns errc::invalid_config naming the flag.
result<std::shared_ptr<directory_settings>>
history_settings_of(const history_flags& flags,
                    const std::filesystem::path& work_dir);

} // namespace agora::history
