// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/words.hpp"

#include "runtime/base/utf8.hpp"

#include <algorithm>

namespace agora {

bool is_token(std::string_view text, std::string_view punctuation,
              size_t bytes_limit) {
  return !text.empty() && text.size() <= bytes_limit
         && std::ranges::all_of(text, [&](char c) {
              return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')
                     || (c >= '0' && c <= '9')
                     || punctuation.find(c) != std::string_view::npos;
            });
}

std::vector<std::string> split_words(std::string_view text,
                                     std::string_view separators) {
  std::vector<std::string> words;
  while (!text.empty()) {
    auto size = std::min(text.find_first_of(separators), text.size());
    if (size > 0)
      words.emplace_back(text.substr(0, size));
    text.remove_prefix(std::min(size + 1, text.size()));
  }
  return words;
}

std::string quoted_excerpt(std::string_view text) {
  constexpr size_t excerpt_bytes = 60;
  return "'" + printable(text.substr(0, excerpt_bytes))
         + (text.size() > excerpt_bytes ? "...'" : "'");
}

std::string join_words(const std::vector<std::string>& words,
                       std::string_view separator) {
  std::string text;
  for (const auto& word : words)
    text.append(&word == words.data() ? "" : separator).append(word);
  return text;
}

} // namespace agora
