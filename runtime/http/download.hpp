// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <string>

namespace agora {

/// Writes the resource at an http or https `url` to the open `file`, following
/// redirects. Size and time are limited.
/// @returns errc::io_failed with the cause, which never includes the URL.
status download(const std::string& url, int file);

/// Appends all of the open file `from` to `to`. False, with errno, on failure.
bool copy_whole_file(int from, int to);

} // namespace agora
