// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <string_view>

namespace agora {

/// "line 2, column 8: " for the byte `offset` of `text`.
std::string position_prefix(std::string_view text, size_t offset);

/// errc::malformed_message with the position, the cause and the line, or that
/// part of a long line. It quotes `text`, so it is for the author, not for
/// logs.
status syntax_error(std::string_view text, size_t offset,
                    std::string_view cause);

} // namespace agora
