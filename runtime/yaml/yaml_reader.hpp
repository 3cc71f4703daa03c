// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

namespace agora {

/// Reads YAML, with anchors and merge keys. Every scalar but null becomes a
/// string, so that `1.10` and `no` stay as they were written. Empty documents
/// are skipped, and several documents give an array.
/// @param bytes_limit Of all values, with the copies that aliases and merge
/// keys
///        make. It bounds the time too.
/// @returns errc::malformed_message, as syntax_error words it.
result<json_value> parse_yaml(const std::string& text,
                              size_t bytes_limit = size_t{128} << 20);

/// Guesses whether `text` is YAML rather than JSON, where nothing else tells.
bool looks_like_yaml(std::string_view text);

} // namespace agora
