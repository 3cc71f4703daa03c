// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/history_report/question.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/history_report/typed_time.hpp"

namespace agora::history {

namespace {

/// The one of `choices` whose name in lower case is `word`.
template <class Enum>
result<Enum> choose_by_name(const std::string& word,
                            std::initializer_list<Enum> choices) {
  std::vector<std::string> names;
  for (auto choice : choices) {
    const auto* value
      = google::protobuf::GetEnumDescriptor<Enum>()->FindValueByNumber(choice);
    if (names.emplace_back(ascii_lower(value->name())) == word)
      return choice;
  }
  return fail(errc::invalid_argument, quoted_excerpt(word) + " is not one of "
                                        + join_words(names, ", "));
}

status read_filter(Query& query, const std::string& name,
                   const std::string& value) {
  auto absolute = value.starts_with('/') ? value : "/" + value;
  if (name == "app")
    query.set_app(absolute);
  else if (name == "job")
    query.set_job(absolute);
  else if (name == "task")
    query.set_task_id(value);
  else if (name == "agent")
    query.set_agent(value);
  else if (name == "framework")
    query.set_framework_id(value);
  else if (name == "role")
    query.set_role(value);
  else if (name == "after")
    query.set_after(value);
  else
    return fail(errc::invalid_argument, "there is no such parameter");
  return {};
}

status read_parameter(question& into, const std::string& name,
                      const std::string& value, int64_t now_ns) {
  auto& query = into.query;
  if (name == "since" || name == "until" || name == "at") {
    auto time = parse_typed_time(value, into.zone, now_ns);
    if (!time)
      return time.error();
    Query::GetReflection()->SetInt64(
      &query, Query::descriptor()->FindFieldByName(name + "_ns"), *time);
  } else if (name == "kind") {
    for (const auto& word : split_words(value, ",")) {
      auto kind = choose_by_name(word, {Event::TASK, Event::AGENT,
                                        Event::FRAMEWORK, Event::CLUSTER,
                                        Event::OPERATOR, Event::RECORDED});
      if (!kind)
        return kind.error();
      query.add_kinds(*kind);
    }
  } else if (name == "by") {
    auto by
      = choose_by_name(value, {Query::ROLE, Query::FRAMEWORK, Query::APP});
    if (!by)
      return by.error();
    query.set_by(*by);
  } else if (name == "limit") {
    uint32_t limit = 0;
    if (!read_decimal(value, limit) || limit == 0)
      return fail(errc::invalid_argument, "it must be a positive number");
    query.set_limit(limit);
  } else {
    return read_filter(query, name, value);
  }
  return {};
}

} // namespace

std::string question::time_text(int64_t ns) const {
  return zone.format(
    zone.is_utc() ? "%Y-%m-%dT%H:%M:%E3SZ" : "%Y-%m-%dT%H:%M:%E3S%Ez",
    std::chrono::ceil<std::chrono::milliseconds>(std::chrono::nanoseconds{ns}));
}

result<question> read_question(Query::Kind kind, question_words words,
                               int64_t now_ns) {
  question made;
  made.query.set_kind(kind);
  if (auto name = std::exchange(words["zone"], {}); !name.empty()) {
    auto zone = time_zone::find(name);
    if (!zone)
      return codes::error(errc::invalid_argument, codes::unknown_time_zone,
                          text_of(zone.error()));
    made.zone = *zone;
    made.zone_name = name;
  }
  for (const auto& [name, value] : words)
    if (auto bad
        = value.empty() ? status{} : read_parameter(made, name, value, now_ns))
      return fail(errc::invalid_argument, name + ": " + text_of(bad));
  const auto& query = made.query;
  if (query.has_until_ns() && query.since_ns() > query.until_ns())
    return fail(errc::invalid_argument, "since is later than until");
  if ((kind == Query::TASKS_AT || kind == Query::AGENTS_AT)
      && !query.has_at_ns())
    return fail(errc::invalid_argument, "at: a time is required");
  return made;
}

} // namespace agora::history
