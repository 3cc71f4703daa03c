// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/json/syntax_error.hpp"

#include "runtime/base/utf8.hpp"

#include <algorithm>

namespace agora {

namespace {

size_t line_start(std::string_view text, size_t offset) {
  return text.substr(0, offset).rfind('\n') + 1;
}

} // namespace

std::string position_prefix(std::string_view text, size_t offset) {
  auto before = text.substr(0, offset);
  auto column = std::ranges::count_if(before.substr(line_start(text, offset)),
                                      begins_character);
  return "line " + std::to_string(std::ranges::count(before, '\n') + 1)
         + ", column " + std::to_string(column + 1) + ": ";
}

status syntax_error(std::string_view text, size_t offset,
                    std::string_view cause) {
  constexpr size_t context_bytes = 60;
  // An error at the end of the text shows the last line that is not blank.
  offset = std::min(offset, text.find_last_not_of(" \n") + 1);
  auto start = line_start(text, offset);
  auto end = std::min(text.find('\n', offset), text.size());
  auto from = offset - std::min(offset - start, context_bytes);
  auto to = std::min(end, offset + context_bytes);
  while (from < offset && !begins_character(text[from]))
    ++from;
  while (to > offset && to < end && !begins_character(text[to]))
    --to;
  if (text.substr(start).starts_with("```"))
    cause = "remove the code fence of Markdown";
  auto message = position_prefix(text, offset).append(cause);
  if (from < to)
    message += (from > start ? ": `..." : ": `")
               + printable(text.substr(from, to - from))
               + (to < end ? "...`" : "`");
  return fail(errc::malformed_message, message);
}

} // namespace agora
