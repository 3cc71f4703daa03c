// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace agora {

/// Whether a regular expression matches all of a text, in linear time.
using text_pattern = std::function<bool(std::string_view)>;

/// Compiles RE2 syntax, which has no lookaround and no backreferences. Recent
/// results are cached.
/// @returns errc::invalid_argument, also for a pattern that is too large.
result<text_pattern> compile_pattern(const std::string& expression);

} // namespace agora
