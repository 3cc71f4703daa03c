// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/text_file.hpp"

#include "runtime/base/read_file.hpp"

#include <utf8cpp/utf8.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <unistd.h>

namespace agora {

namespace {

constexpr std::string_view utf8_mark = "\xEF\xBB\xBF";
constexpr std::string_view no_break_space = "\xC2\xA0";
constexpr size_t file_value_bytes_limit = size_t{1} << 20;

/// @param bytes They begin with a byte order mark.
result<std::string> from_utf16(std::string_view bytes) {
  const size_t low = bytes.starts_with('\xFF') ? 0 : 1;
  std::u16string units;
  for (size_t at = 2; at + 1 < bytes.size(); at += 2)
    units += static_cast<char16_t>(static_cast<uint8_t>(bytes[at + low])
                                   | static_cast<uint8_t>(bytes[at + 1 - low])
                                       << 8U);
  std::string text;
  auto refusal = [&text] {
    return fail(
      errc::invalid_argument,
      "line " + std::to_string(std::count(text.begin(), text.end(), '\n') + 1)
        + " is not valid UTF-16; save the file as UTF-8");
  };
  try {
    utf8::utf16to8(units.begin(), units.end(), std::back_inserter(text));
  } catch (const utf8::exception&) {
    return refusal();
  }
  if (bytes.size() % 2 != 0)
    return refusal();
  return text;
}

result<std::string> with_lf_line_ends(std::string text) {
  if (text.ends_with('\x1A'))
    text.pop_back();
  if (text.find('\n') == std::string::npos)
    std::replace(text.begin(), text.end(), '\r', '\n');
  std::string clean;
  std::string_view rest = text;
  for (size_t number = 1; !rest.empty(); ++number) {
    auto line = take_line(rest);
    // Not only in the first line: files are concatenated.
    if (line.starts_with(utf8_mark))
      line.remove_prefix(utf8_mark.size());
    while (line.ends_with('\r'))
      line.remove_suffix(1);
    const char* problem = nullptr;
    if (line.find('\0') != std::string_view::npos)
      problem = " has a zero byte: the file is binary, or UTF-16 without a "
                "byte order mark; save it as UTF-8";
    else if (trim_blanks(line).find('\r') != std::string_view::npos)
      problem = " has a carriage return (CR) inside, and other lines end with "
                "LF; save the file with one kind of line end";
    if (problem != nullptr)
      return fail(errc::invalid_argument,
                  "line " + std::to_string(number) + problem);
    clean.append(line).push_back('\n');
  }
  return clean;
}

} // namespace

result<std::string> decode_text(std::string_view bytes) {
  if (!bytes.starts_with("\xFF\xFE") && !bytes.starts_with("\xFE\xFF"))
    return with_lf_line_ends(std::string{bytes});
  auto text = from_utf16(bytes);
  if (!text)
    return text;
  return with_lf_line_ends(std::move(*text));
}

result<std::string> read_text_file(const std::string& path,
                                   size_t bytes_limit) {
  auto file = path == "-" ? read_file(STDIN_FILENO, bytes_limit)
                          : read_file(path, bytes_limit);
  if (file.error == EFBIG)
    return fail(errc::too_large, path + " is larger than "
                                   + std::to_string(bytes_limit) + " bytes");
  if (file.error != 0)
    return fail(file.error == ENOENT ? errc::not_found : errc::io_failed,
                "cannot read " + path + ": "
                  + std::generic_category().message(file.error));
  auto text = decode_text(file.bytes);
  if (!text)
    return fail(code_of(text.error()), path + ": " + text_of(text.error()));
  return text;
}

result<std::string> expand_file_value(std::string_view text, char separator) {
  constexpr std::string_view scheme = "file://";
  if (!text.starts_with(scheme))
    return std::string{text};
  auto content = read_text_file(std::string{text.substr(scheme.size())},
                                file_value_bytes_limit);
  if (!content)
    return content;
  std::string joined;
  for (std::string_view rest = *content; !rest.empty();) {
    auto line = trim_blanks(before_comment(take_line(rest)));
    if (line.empty() || line.starts_with('#'))
      continue;
    if (!joined.empty() && !joined.ends_with(separator))
      joined += separator;
    joined += line;
  }
  return joined;
}

std::string_view take_line(std::string_view& text) {
  auto line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line;
}

std::string_view before_comment(std::string_view line) {
  return line.substr(0, std::min(line.find(" #"), line.find("\t#")));
}

std::string_view trim_blanks(std::string_view text) {
  for (size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : std::array<std::string_view, 5>{
           " ", "\t", "\r", "\n", no_break_space}) {
      while (text.starts_with(blank))
        text.remove_prefix(blank.size());
      while (text.ends_with(blank))
        text.remove_suffix(blank.size());
    }
  }
  return text;
}

std::string ascii_lower(std::string_view text) {
  std::string lower{text};
  for (auto& c : lower)
    if (c >= 'A' && c <= 'Z')
      c = static_cast<char>(c - 'A' + 'a');
  return lower;
}

} // namespace agora
