// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora/commands/actors/actors_commands.hpp"
#include "tools/agora/output/table.hpp"

namespace agora::actors_tool {

namespace {

std::string sum_of(const json_value& service, const char* key) {
  int64_t sum = 0;
  for (const auto& shard : service["shards"].items())
    sum += shard[key].integer();
  return std::to_string(sum);
}

/// "account: 12, order: 0".
std::string actors_by_type(const json_array& shards) {
  std::map<std::string, int64_t> counts;
  for (const auto& shard : shards)
    for (const auto& type : shard["types"].items())
      counts[type.text()] += shard["actors"][type.text()].integer();
  std::vector<std::string> parts;
  parts.reserve(counts.size());
  for (const auto& [type, count] : counts)
    parts.push_back(type + ": " + std::to_string(count));
  return join_words(parts, ", ");
}

} // namespace

std::string services_view(const json_value& answer, const view_style& style) {
  table rows{{{"SERVICE"},
              {"STATE"},
              {"SHARDS", true},
              {"MEMBERS", true},
              {"DEAD LETTERS", true},
              {"ACTORS"}}};
  for (const auto& service : answer["services"].items())
    rows.add({service["id"].text(), service["state"].text(),
              to_json(service["wanted"]["shards"]),
              to_json(service["wanted"]["members"]),
              sum_of(service, "deadLetters"),
              actors_by_type(service["shards"].items())});
  return rows.empty() ? "There are no durable actors.\n"
                      : rows.render(style.colour);
}

std::string service_view(const json_value& service, const view_style& style) {
  const auto& message = service["message"].text();
  std::vector<std::string> lines{service["id"].text() + ": "
                                 + service["state"].text()
                                 + (message.empty() ? "" : ": ") + message};
  if (const auto& refusal = service["refusal"].text(); !refusal.empty())
    lines.push_back("its last release has failed: " + refusal);
  if (auto types = actors_by_type(service["shards"].items()); !types.empty())
    lines.push_back("actors: " + types
                    + "; messages and timers: " + sum_of(service, "waiting")
                    + " waiting, " + sum_of(service, "outgoing") + " outgoing, "
                    + sum_of(service, "deadLetters") + " dead");
  table members{
    {{"SHARD"}, {"MEMBER", true}, {"HOST"}, {"ROLE"}, {"LAG", true}}};
  for (const auto& shard : service["shards"].items()) {
    if (const auto& problem = shard["problem"].text(); !problem.empty())
      lines.push_back(shard["app"].text() + ": " + problem);
    for (const auto& member : shard["members"].items())
      members.add({shard["app"].text(), to_json(member["instance"]),
                   member["host"].text(), member["role"].text(),
                   member["lag"].is_null() ? "" : to_json(member["lag"])});
  }
  std::string text;
  for (const auto& line : lines)
    text += printable(line) + '\n';
  return members.empty() ? text : text + '\n' + members.render(style.colour);
}

} // namespace agora::actors_tool
