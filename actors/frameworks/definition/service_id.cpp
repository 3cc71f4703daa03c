// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/service_id.hpp"

#include "runtime/calendar/utc_time.hpp"

#include <algorithm>
#include <array>

namespace agora::service {

namespace {

bool is_host_name(std::string_view name) {
  auto is_inner = [](char c) {
    return c == '-' || c == '.';
  };
  return name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.")
           == std::string_view::npos
         && !is_inner(name.front()) && !is_inner(name.back())
         && std::ranges::none_of(std::array{"..", ".-", "-."}, [&](auto pair) {
              return name.find(pair) != std::string_view::npos;
            });
}

} // namespace

std::string format_time(timestamp time) {
  return format_utc("%Y-%m-%dT%H:%M:%E3SZ", std::chrono::milliseconds{time});
}

std::optional<timestamp> parse_time(const std::string& text) {
  auto time = parse_utc(text);
  return time ? std::optional{time->count()} : std::nullopt;
}

std::optional<std::string> resolve_id(std::string_view id,
                                      std::string_view base) {
  std::string path{id.starts_with('/') ? "/" : base};
  auto passed_root = false;
  while (!id.empty() && path.size() <= service_id_bytes) {
    auto segment = id.substr(0, id.find('/'));
    id.remove_prefix(std::min(segment.size() + 1, id.size()));
    if (segment.empty() || segment == ".")
      continue;
    passed_root = passed_root || (segment == ".." && path == "/");
    if (segment == "..")
      path = parent_of(path);
    else if (is_host_name(segment))
      path = prefix_of(path).append(segment);
    else
      return std::nullopt;
  }
  // As in Marathon, the root is its own parent. But a ".." too many must not
  // name the root group, whose definition replaces everything.
  if (path.size() > service_id_bytes || (passed_root && path == "/"))
    return std::nullopt;
  return path;
}

std::string parent_of(std::string_view id) {
  return std::string{id.substr(0, std::max<size_t>(id.rfind('/'), 1))};
}

std::string prefix_of(std::string_view group) {
  return group == "/" ? "/" : std::string{group} + "/";
}

} // namespace agora::service
