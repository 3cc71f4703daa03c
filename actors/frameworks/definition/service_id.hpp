// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace agora::service {

/// Milliseconds since the Unix epoch. A version is the time of its change.
using timestamp = int64_t;

/// "2026-12-25T22:18:33.123Z".
std::string format_time(timestamp time);
std::optional<timestamp> parse_time(const std::string& text);

inline timestamp milliseconds_of(double seconds) {
  return static_cast<timestamp>(seconds * 1000);
}

/// Leaves room in a task id for the instance's UUID and the task's name.
inline constexpr size_t service_id_bytes = 200;

/// The absolute id that `id` names from the group `base`: "../db" from
/// "/shop/web" is "/shop/db". The root is "/".
/// @returns nothing unless each segment is a lower-case host name.
std::optional<std::string> resolve_id(std::string_view id,
                                      std::string_view base = "/");

/// "/shop" for "/shop/web"; "/" for "/shop" and for "/".
std::string parent_of(std::string_view id);

/// What the ids of all that a group contains begin with.
std::string prefix_of(std::string_view group);

} // namespace agora::service
