// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"

#include <spdlog/fmt/fmt.h>

#include <cstddef>
#include <cstdint>

namespace agora {

namespace {

// The length of the well-formed sequence at the head of `text`, which is not
// empty; 0 if there is none.
size_t sequence_length(std::string_view text) {
  auto at = [text](size_t i) {
    return i < text.size() ? static_cast<unsigned char>(text[i]) : 0u;
  };
  auto continues = [at](size_t i, unsigned low = 0x80, unsigned high = 0xBF) {
    return at(i) >= low && at(i) <= high;
  };
  auto lead = at(0);
  if (lead < 0x80)
    return 1;
  if (lead >= 0xC2 && lead <= 0xDF)
    return continues(1) ? 2 : 0;
  if (lead >= 0xE0 && lead <= 0xEF) {
    // Neither overlong nor a surrogate.
    auto low = lead == 0xE0 ? 0xA0u : 0x80u;
    auto high = lead == 0xED ? 0x9Fu : 0xBFu;
    return continues(1, low, high) && continues(2) ? 3 : 0;
  }
  if (lead >= 0xF0 && lead <= 0xF4) {
    // Neither overlong nor beyond U+10FFFF.
    auto low = lead == 0xF0 ? 0x90u : 0x80u;
    auto high = lead == 0xF4 ? 0x8Fu : 0xBFu;
    return continues(1, low, high) && continues(2) && continues(3) ? 4 : 0;
  }
  return 0;
}

uint32_t code_point_of(std::string_view sequence) {
  uint32_t point = static_cast<unsigned char>(sequence.front());
  if (sequence.size() > 1)
    point &= 0x7FU >> sequence.size();
  for (auto byte : sequence.substr(1))
    point = point << 6 | (static_cast<unsigned char>(byte) & 0x3FU);
  return point;
}

bool is_control_point(uint32_t point) {
  return point < 0x20 || (point >= 0x7F && point <= 0x9F)
         || (point >= 0x2028 && point <= 0x202E)
         || (point >= 0x2066 && point <= 0x2069);
}

std::string escape_of_point(uint32_t point) {
  switch (point) {
    case '\n':
      return "\\n";
    case '\r':
      return "\\r";
    case '\t':
      return "\\t";
    default:
      return point < 0x80 ? fmt::format("\\x{:02x}", point)
                          : fmt::format("\\u{:04x}", point);
  }
}

template <class Escape>
std::string with_escapes(std::string_view text, Escape escape) {
  std::string shown;
  shown.reserve(text.size());
  while (!text.empty()) {
    auto sequence = text.substr(0, sequence_length(text));
    if (sequence.empty())
      shown += fmt::format("\\x{:02x}", static_cast<unsigned char>(text[0]));
    else if (auto point = code_point_of(sequence); is_control_point(point))
      shown += escape(point);
    else
      shown += sequence;
    text.remove_prefix(sequence.empty() ? 1 : sequence.size());
  }
  return shown;
}

} // namespace

bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    auto length = sequence_length(text);
    if (length == 0)
      return false;
    text.remove_prefix(length);
  }
  return true;
}

std::string valid_utf8(std::string_view text) {
  std::string valid;
  valid.reserve(text.size());
  while (!text.empty()) {
    auto length = sequence_length(text);
    if (length > 0) {
      valid += text.substr(0, length);
      text.remove_prefix(length);
    } else {
      valid += "\xEF\xBF\xBD";
      text.remove_prefix(1);
    }
  }
  return valid;
}

std::string printable(std::string_view text) {
  return with_escapes(text, escape_of_point);
}

std::string printable_json(std::string_view json) {
  return with_escapes(json, [](uint32_t point) {
    // In valid JSON, these are the white space between tokens.
    return point < 0x20 ? std::string(1, static_cast<char>(point))
                        : fmt::format("\\u{:04x}", point);
  });
}

} // namespace agora
