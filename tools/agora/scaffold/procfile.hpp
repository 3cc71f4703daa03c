// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace agora::scaffold {

/// Lines for a shell, by the lower-case name of their process.
using process_commands = std::map<std::string, std::string>;

/// @returns errc::invalid_argument, with the line.
result<process_commands> parse_procfile(std::string_view text);

/// The arguments that run a line for a shell. Where that is safe, its last
/// program replaces the shell, which would not pass SIGTERM on to it.
std::vector<std::string> arguments_of(const std::string& command);

/// The port that a server's command names in place of $PORT; 0 for none.
uint32_t port_named_by(const std::string& command);

} // namespace agora::scaffold
