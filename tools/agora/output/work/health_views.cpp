// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/output/work/health_views.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/contract/codes.hpp"

namespace agora {

namespace {

/// Drops what a shell puts before its own messages: "sh: 1: exec: ".
std::string_view without_shell_prefix(std::string_view line) {
  auto skip = [&](std::string_view prefix) {
    auto has_it = line.starts_with(prefix);
    line.remove_prefix(has_it ? prefix.size() : 0);
    return has_it;
  };
  if (skip("sh: 1: ") || skip("/bin/sh: 1: "))
    skip("exec: ");
  return line;
}

} // namespace

table_cell health_cell(const json_value& health) {
  const auto& state = health["state"].text();
  if (state == "fine")
    return {state, tone::good};
  return {state,
          state == "deploying" || state == "waiting" || state == "unknown"
            ? tone::warning
            : tone::bad};
}

std::string restarts_text(const json_value& health) {
  auto count = health["restarts"].number();
  return count == 0 ? "-"
                    : to_json(count) + (count == 1 ? " restart" : " restarts");
}

table_cell health_and_restarts(const json_value& health) {
  auto cell = health_cell(health);
  if (health["restarts"].number() > 0)
    cell.text += ", " + restarts_text(health);
  return cell;
}

std::string health_text(const json_value& health) {
  const auto& reason = health["reason"].text();
  return health_and_restarts(health).text
         + (reason.empty() ? "" : ": " + reason);
}

std::string health_sentence(const std::string& id, const json_value& health,
                            const json_value& explanation) {
  constexpr size_t line_bytes = 300;
  const auto& state = health["state"].text();
  auto reason = health["reason"].text();
  const auto& output = explanation["stderr"].items();
  if (state == "crashing" && !output.empty()
      && health["code"].text() == codes::command_failed)
    reason
      = valid_utf8(std::string{
          without_shell_prefix(output.back().text()).substr(0, line_bytes)})
        + " (" + reason + ")";
  auto verb = state == "crashing"     ? "crashes"
              : state == "never fits" ? state
                                      : "is " + state;
  return id + " " + verb + (reason.empty() ? "" : ": " + reason);
}

} // namespace agora
