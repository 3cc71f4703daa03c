// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>

namespace agora {

/// Formats a time since the Unix epoch in UTC.
/// @param format As for strftime. "%E3S" gives seconds with three decimals.
std::string format_utc(const std::string& format,
                       std::chrono::milliseconds since_epoch);

/// Reads an RFC 3339 time in UTC, such as "2026-12-25T22:18:33.123Z".
/// @returns the time since the Unix epoch, or nothing for any other text.
std::optional<std::chrono::milliseconds> parse_utc(const std::string& text);

} // namespace agora
