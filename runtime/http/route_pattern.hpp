// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace agora {

/// Matches path segments against a pattern such as "v2/apps/+/tasks/?". The
/// segment "?" captures one segment, "+" one or more and "*" any number, joined
/// by '/'. A pattern has at most one of the last two.
/// @returns the captures in order, or nothing.
std::optional<std::vector<std::string>>
match_route(std::string_view pattern, std::span<const std::string> path);

} // namespace agora
