// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

// Text that may come from anywhere, judged by Unicode 15, table 3-7: no
// overlong forms, no surrogates, nothing above U+10FFFF.

namespace agora {

/// Whether all of `text` is well-formed.
bool is_utf8(std::string_view text);

/// `text` with U+FFFD in place of each byte that is not part of a well-formed
/// sequence.
std::string valid_utf8(std::string_view text);

/// False for the second and later bytes of a character.
bool begins_character(char byte);

/// The first `bytes` of `text`, or fewer, so that no character is cut in two.
std::string_view cut_text(std::string_view text, size_t bytes);

/// `text` as one line that cannot control a terminal or forge a log line.
/// Control characters, line separators, bidirectional overrides and malformed
/// bytes become escapes such as \n, \x1b and \u009b. Escaping twice changes
/// nothing.
std::string printable(std::string_view text);

/// `json` with the same value, and \u escapes for the characters that JSON
/// allows in strings but `printable` does not.
std::string printable_json(std::string_view json);

} // namespace agora
