// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/text_file.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <iconv.h>
#include <memory>
#include <system_error>

namespace agora {

namespace {

constexpr std::string_view utf8_mark = "\xEF\xBB\xBF";
constexpr std::string_view no_break_space = "\xC2\xA0";
constexpr size_t file_value_bytes_limit = size_t{1} << 20;

result<std::string> from_utf16(std::string bytes) {
  // Two bytes of UTF-16 take at most three in UTF-8.
  std::string text(bytes.size() / 2 * 3, '\0');
  auto* converter = ::iconv_open("UTF-8", "UTF-16");
  if (reinterpret_cast<intptr_t>(converter) == -1)
    return fail(errc::invalid_argument,
                "this system cannot read UTF-16; save the file as UTF-8");
  auto* from = bytes.data();
  auto* to = text.data();
  auto left = bytes.size();
  auto room = text.size();
  ::iconv(converter, &from, &left, &to, &room);
  ::iconv_close(converter);
  text.resize(text.size() - room);
  if (left == 0)
    return text;
  return fail(errc::invalid_argument,
              "line "
                + std::to_string(std::count(text.begin(), text.end(), '\n') + 1)
                + " is not valid UTF-16; save the file as UTF-8");
}

/// In quotes, a CR is an argument, as in tr -d '^M'.
bool has_unquoted_cr(std::string_view line) {
  for (size_t at = 0; at < line.size(); ++at) {
    if (line[at] == '\r')
      return true;
    if (line[at] != '"' && line[at] != '\'')
      continue;
    if (auto end = line.find(line[at], at + 1); end != std::string_view::npos)
      at = end;
  }
  return false;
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
    else if (has_unquoted_cr(trim_blanks(line)))
      problem = " has a carriage return (CR) inside, and other lines end with "
                "LF; save the file with one kind of line end";
    if (problem != nullptr)
      return fail(errc::invalid_argument,
                  "line " + std::to_string(number) + problem);
    clean.append(line).push_back('\n');
  }
  return clean;
}

status unreadable_file(const std::string& path, int number) {
  return fail(number == ENOENT ? errc::not_found : errc::io_failed,
              "cannot read " + path + ": "
                + std::generic_category().message(number));
}

} // namespace

result<std::string> decode_text(std::string_view bytes) {
  if (!bytes.starts_with("\xFF\xFE") && !bytes.starts_with("\xFE\xFF"))
    return with_lf_line_ends(std::string{bytes});
  auto text = from_utf16(std::string{bytes});
  if (!text)
    return text;
  return with_lf_line_ends(std::move(*text));
}

result<std::string> read_text_file(const std::string& path,
                                   size_t bytes_limit) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> opened{
    path == "-" ? nullptr : std::fopen(path.c_str(), "re"), std::fclose};
  auto* file = path == "-" ? stdin : opened.get();
  if (file == nullptr)
    return unreadable_file(path, errno);
  std::string bytes;
  std::array<char, 65536> buffer{};
  while (auto count = std::fread(buffer.data(), 1, buffer.size(), file)) {
    bytes.append(buffer.data(), count);
    if (bytes.size() > bytes_limit)
      return fail(errc::too_large, path + " is larger than "
                                     + std::to_string(bytes_limit) + " bytes");
  }
  if (std::ferror(file) != 0)
    return unreadable_file(path, errno);
  auto text = decode_text(bytes);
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
