// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/entry_printer.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/json/json_codec.hpp"
#include "tools/agora/output/log_views.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace agora {

namespace {

/// Shown if nobody says which.
constexpr uint64_t last_entries = 20;

} // namespace

result<entry_range> range_of(const log_query& what, uint64_t first,
                             uint64_t last) {
  auto to = what.to == 0 ? last : std::min(what.to, last);
  auto from = what.from;
  if (from == 0)
    from = std::max(first, to >= last_entries ? to - last_entries + 1 : 1);
  if (first > last)
    return fail(errc::not_found, "this log has no entries: the stored state "
                                 "stands for all up to "
                                   + std::to_string(last));
  if (from > to)
    return fail(errc::not_found, "no such entries: there are those from "
                                   + std::to_string(first) + " to "
                                   + std::to_string(last));
  return entry_range{from, to};
}

entry_printer::entry_printer(const tool_settings& settings)
  : json_(settings.json()), style_(style_of(settings)) {
  // nop
}

tool_exit entry_printer::print(const session::LogEntryList& page, uint64_t to) {
  std::string text;
  if (!std::exchange(begun_, true) && !json_)
    text = shown_entries_head(style_);
  for (auto& entry : page.entries()) {
    if (entry.index() > to)
      break;
    auto shown
      = shown_entry(entry.index(), entry.term(), entry.kind(), entry.payload(),
                    entry.index() <= page.commit_index());
    text
      += json_ ? printable_json(to_json(shown)) + "\n" : line_of(shown, style_);
  }
  return print_text(text);
}

} // namespace agora
