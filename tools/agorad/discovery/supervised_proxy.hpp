// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/output.hpp"

#include <filesystem>

namespace agora {

/// The absolute path of a program that is given by its path, or by a name in
/// PATH or /usr/sbin. Fails: errc::invalid_config.
result<std::filesystem::path> find_program(const std::string& name);

/// Runs `program` in `directory`, which also gets its log and a note of its
/// process.
/// @param stop_signal Makes the daemon finish its requests and end.
std::unique_ptr<discovery::proxy_process>
make_supervised_proxy(std::filesystem::path program,
                      std::filesystem::path directory, int stop_signal);

} // namespace agora
