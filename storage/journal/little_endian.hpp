// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace agora {

/// @pre `from` has all of its bytes.
template <class Number>
Number read_little_endian(std::string_view from, size_t at) {
  Number number = 0;
  for (size_t i = sizeof number; i-- > 0;)
    number = number << 8 | static_cast<uint8_t>(from[at + i]);
  return number;
}

} // namespace agora
