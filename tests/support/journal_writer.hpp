// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// Writes the journal of directory format 2, which the product only reads.
#pragma once

#include "storage/journal/crc32c.hpp"
#include "storage/store/batch_codec.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace agora {

/// Appends `number` in as many bytes as its type has, the lowest first.
template <class Number>
void append_little_endian(std::string& to, Number number) {
  for (size_t i = 0; i < sizeof number; ++i)
    to.push_back(static_cast<char>(number >> 8 * i));
}

/// What comes before `payload`.
inline std::string journal_head(uint64_t number, std::string_view payload) {
  std::string bytes;
  append_little_endian(bytes, crc32c({payload}));
  append_little_endian(bytes, static_cast<uint32_t>(payload.size()));
  append_little_endian(bytes, number);
  append_little_endian(bytes, crc32c({bytes}));
  return bytes;
}

} // namespace agora
