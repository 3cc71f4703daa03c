// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"

#include <spdlog/fmt/fmt.h>
#include <utf8cpp/utf8.h>

#include <cstdint>

namespace agora {

namespace {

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

/// Removes the well-formed beginning from `text`, and returns it.
std::string_view take_well_formed(std::string_view& text) {
  auto part = text.substr(0, utf8::find_invalid(text));
  text.remove_prefix(part.size());
  return part;
}

template <class Escape>
std::string with_escapes(std::string_view text, Escape escape) {
  std::string shown;
  shown.reserve(text.size());
  for (;; text.remove_prefix(1)) {
    auto part = take_well_formed(text);
    for (const auto* next = part.begin(); next != part.end();) {
      const auto* begin = next;
      if (auto point = utf8::unchecked::next(next); is_control_point(point))
        shown += escape(point);
      else
        shown.append(begin, next);
    }
    if (text.empty())
      return shown;
    shown += fmt::format("\\x{:02x}", static_cast<unsigned char>(text[0]));
  }
}

} // namespace

bool is_utf8(std::string_view text) {
  return utf8::is_valid(text);
}

std::string valid_utf8(std::string_view text) {
  // utf8::replace_invalid marks each sequence, but stored texts have a mark for
  // each byte.
  std::string valid{take_well_formed(text)};
  while (!text.empty()) {
    text.remove_prefix(1);
    valid.append("\xEF\xBF\xBD").append(take_well_formed(text));
  }
  return valid;
}

bool begins_character(char byte) {
  return !utf8::internal::is_trail(byte);
}

std::string_view cut_text(std::string_view text, size_t bytes) {
  while (bytes > 0 && bytes < text.size() && !begins_character(text[bytes]))
    --bytes;
  return text.substr(0, bytes);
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
