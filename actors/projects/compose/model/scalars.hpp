// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/node.hpp"

namespace agora::compose::reader {

/// The number that Compose takes an unquoted `spelling` for, as it
/// prints it: 1.1 for 1.10, and 8 for 010. Empty for any other text.
std::string yaml_number(std::string spelling);

// Each of these gives a scalar the form that Compose prints, or refuses it.

void to_text(node& value);
/// Like to_text, but it also takes numbers and booleans.
void to_any_text(node& value);
void to_boolean(node& value);
void to_integer(node& value);
void to_count(node& value);
/// Of devices; `all` is -1.
void to_device_count(node& value);
void to_decimal(node& value);
/// Bytes, as text. All units are powers of 1024.
void to_size(node& value);
/// Such as 1m30s.
void to_duration(node& value);
void to_address(node& value);
void to_pull_policy(node& value);

/// Refuses `value` for not being what is `expected`, unless it `fits`.
void expect(bool fits, const node& value, const std::string& expected);

} // namespace agora::compose::reader
