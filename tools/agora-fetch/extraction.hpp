// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/process/fetch_protocol.hpp"

#include <string>

namespace agora {

/// Extracts the archive `file` into the working directory, or a gzipped file
/// beside itself. Nothing is written outside: an entry with ".." in its name,
/// or below a link that leads out, is an error. Size and number of entries are
/// limited.
/// @returns errc::io_failed with the cause; earlier entries stay.
status extract(const std::string& file, archive_kind kind);

} // namespace agora
