// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/mesos_duration.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace agora {

std::optional<std::chrono::milliseconds>
parse_mesos_duration(std::string_view text) {
  static constexpr auto units
    = std::to_array<std::pair<std::string_view, double>>({
      {"ns", 1e-6},
      {"us", 1e-3},
      {"ms", 1},
      {"secs", 1000},
      {"mins", 60'000},
      {"hrs", 3'600'000},
      {"days", 86'400e3},
      {"weeks", 604'800e3},
    });
  double value = 0;
  auto [end, code]
    = std::from_chars(text.data(), text.data() + text.size(), value);
  if (code != std::errc{} || !(value >= 0))
    return std::nullopt;
  text.remove_prefix(static_cast<size_t>(end - text.data()));
  for (const auto& [unit, factor] : units)
    if (text == unit)
      return std::chrono::milliseconds{
        static_cast<int64_t>(std::min(value * factor, 1e15))};
  return std::nullopt;
}

} // namespace agora
