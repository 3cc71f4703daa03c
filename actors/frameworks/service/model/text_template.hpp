// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/model/instance_variables.hpp"
#include "runtime/base/result.hpp"

#include <set>
#include <string_view>

namespace agora::service {

/// What a placeholder's name stands between. Other text stays as it is.
enum class delimiters : uint8_t { braces, double_braces };

/// The names of the placeholders in `text`.
std::set<std::string> placeholders_in(std::string_view text, delimiters kind);

/// Replaces each placeholder with its value, which is not expanded again.
/// @returns errc::not_found for an unknown name, errc::too_large.
result<std::string> expand_template(std::string_view text, delimiters kind,
                                    const task_variables& values,
                                    size_t bytes_limit);

} // namespace agora::service
