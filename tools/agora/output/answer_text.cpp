// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/output/answer_text.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/json/json_value.hpp"

namespace agora {

std::string answer_text(std::string_view body, bool is_terminal) {
  // Only the second parser keeps spellings, but it would also drop comments.
  if (parse_json(body))
    if (auto json = parse_authored_json(body))
      return printable_json(to_json(*json, json_layout::indented)) + "\n";
  if (!is_terminal)
    return std::string{body};
  std::string shown;
  while (!body.empty()) {
    body.remove_prefix(body.starts_with("\r\n") ? 1 : 0);
    auto is_kept = body.starts_with('\n') || body.starts_with('\t');
    auto part = body.substr(0, is_kept ? 1 : body.find_first_of("\r\n\t", 1));
    shown += is_kept ? std::string{part} : printable(part);
    body.remove_prefix(part.size());
  }
  return shown.empty() || shown.ends_with('\n') ? shown : shown + "\n";
}

} // namespace agora
