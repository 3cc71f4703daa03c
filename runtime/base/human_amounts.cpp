// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/human_amounts.hpp"

#include <array>
#include <cmath>
#include <cstdio>

namespace agora {

std::string human_number(double value) {
  std::array<char, 64> text{};
  std::snprintf(text.data(), text.size(), "%.3f", value);
  std::string number = text.data();
  number.erase(number.find_last_not_of('0') + 1);
  if (number.ends_with('.'))
    number.pop_back();
  return number == "-0" ? "0" : number;
}

std::string human_mib(double mib) {
  // A little data must not look like none.
  if (auto bytes = std::llround(mib * (1 << 20)); mib < 1 && bytes > 0)
    return bytes < 1024 ? std::to_string(bytes) + " B"
                        : std::to_string(bytes / 1024) + " KiB";
  constexpr std::array units = {"MiB", "GiB", "TiB", "PiB"};
  size_t unit = 0;
  while (unit + 1 < units.size() && std::abs(mib) >= 1024) {
    mib /= 1024;
    ++unit;
  }
  std::array<char, 64> text{};
  std::snprintf(text.data(), text.size(), unit == 0 ? "%.0f" : "%.1f", mib);
  std::string number = text.data();
  if (number.ends_with(".0"))
    number.resize(number.size() - 2);
  return number + " " + units[unit];
}

} // namespace agora
