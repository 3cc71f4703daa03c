// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <cstddef>
#include <string>
#include <string_view>

// The one reader for text files that users save.

namespace agora {

/// Converts what editors and shells save to UTF-8 with LF line ends: UTF-16
/// with a byte order mark, UTF-8 with or without one, CRLF or CR line ends, and
/// a final Ctrl-Z. Other bytes pass unchanged.
/// @returns errc::invalid_argument, naming the line, for a zero byte, malformed
///          UTF-16, or a lone CR where lines end with LF.
result<std::string> decode_text(std::string_view bytes);

/// Reads and decodes the file `path`, or standard input for "-".
/// @returns errc::not_found, errc::io_failed, errc::too_large beyond
///          `bytes_limit`, or as decode_text. Each names the path.
result<std::string> read_text_file(const std::string& path, size_t bytes_limit);

/// A setting's value: `text` itself or, for "file://PATH" as in Mesos' flags,
/// the lines of that file joined by `separator`, without blank lines and #
/// comments. Fails: as read_text_file, beyond 1 MiB.
result<std::string> expand_file_value(std::string_view text, char separator);

/// Removes the first line from `text`, and returns it without its LF.
std::string_view take_line(std::string_view& text);

/// `line` up to its comment, which begins with a # after white space.
std::string_view before_comment(std::string_view line);

/// `text` without white space at its ends, no-break spaces included.
std::string_view trim_blanks(std::string_view text);

/// `text` with A to Z in lower case.
std::string ascii_lower(std::string_view text);

} // namespace agora
