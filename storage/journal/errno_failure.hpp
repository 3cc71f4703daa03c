// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <string>
#include <string_view>

namespace agora {

/// The error for the errno value `number`: what could not be done with `path`.
status errno_failure(int number, std::string_view what,
                     const std::string& path);

/// All of a file of a journal or a database. Fails: as errno_failure.
result<std::string> read_stored_file(const std::string& path);

} // namespace agora
