// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

namespace agora::history {

/// RFC 4180, with a column for each key of `model`. A text that a spreadsheet
/// would run as a formula gets a leading apostrophe.
std::string to_csv(const json_value& model, const json_array& rows);

} // namespace agora::history
