// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace agora {

/// Whether `text` has 1 to `bytes_limit` bytes, each an ASCII letter, a digit
/// or one of `punctuation`.
bool is_token(std::string_view text, std::string_view punctuation,
              size_t bytes_limit);

/// The non-empty parts of `text` between any of `separators`.
std::vector<std::string> split_words(std::string_view text,
                                     std::string_view separators = " \t");

/// `text` in quotes for a message: shortened, and on one line.
std::string quoted_excerpt(std::string_view text);

/// `words` with `separator` between them.
std::string join_words(const std::vector<std::string>& words,
                       std::string_view separator = " ");

} // namespace agora
