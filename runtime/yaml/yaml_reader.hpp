// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

namespace agora {

/// Reads one YAML document, with anchors and merge keys. Every scalar but null
/// becomes a string, so that `1.10` and `no` stay as they were written.
/// @returns errc::malformed_message with the line and column.
result<json_value> parse_yaml(const std::string& text);

} // namespace agora
