// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/text_template.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

namespace agora::service {

namespace {

struct template_part {
  std::string_view literal;
  /// Of the placeholder after it; empty at the end of the text.
  std::string_view name;
};

template_part take_template_part(std::string_view& text, delimiters kind) {
  constexpr size_t name_bytes = 600;
  const std::string_view open = kind == delimiters::braces ? "{" : "{{";
  const std::string_view close = kind == delimiters::braces ? "}" : "}}";
  for (auto at = text.find(open); at != std::string_view::npos;
       at = text.find(open, at + 1)) {
    auto inside = text.substr(at + open.size(), name_bytes);
    auto end = inside.find(close);
    auto name = trim_blanks(inside.substr(0, end));
    if (end == std::string_view::npos || !is_token(name, "_", name_bytes))
      continue;
    const template_part part{text.substr(0, at), name};
    text.remove_prefix(at + open.size() + end + close.size());
    return part;
  }
  return {std::exchange(text, {}), {}};
}

} // namespace

std::set<std::string> placeholders_in(std::string_view text, delimiters kind) {
  std::set<std::string> names;
  while (!text.empty())
    if (auto part = take_template_part(text, kind); !part.name.empty())
      names.emplace(part.name);
  return names;
}

result<std::string> expand_template(std::string_view text, delimiters kind,
                                    const task_variables& values,
                                    size_t bytes_limit) {
  std::string made;
  while (!text.empty()) {
    auto part = take_template_part(text, kind);
    made += part.literal;
    if (!part.name.empty()) {
      auto found = values.find(std::string{part.name});
      if (found == values.end())
        return fail(errc::not_found,
                    "there is no variable " + quoted_excerpt(part.name));
      made += found->second;
    }
    if (made.size() > bytes_limit)
      return fail(errc::too_large, "it is too large after expansion");
  }
  return made;
}

} // namespace agora::service
