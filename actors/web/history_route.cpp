// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/history_route.hpp"

#include "runtime/base/wall_clock.hpp"
#include "runtime/base/words.hpp"
#include "runtime/history_report/csv.hpp"
#include "runtime/history_report/report.hpp"

namespace agora::web {

namespace {

result<history::question> history_question(const exchange& asked) {
  using history::Query;
  const std::map<std::string, Query::Kind> kinds{{"", Query::EVENTS},
                                                 {"tasks", Query::TASKS_AT},
                                                 {"agents", Query::AGENTS_AT},
                                                 {"usage", Query::USAGE}};
  auto kind = kinds.find(join_words(asked.target.path, "/"));
  if (kind == kinds.end())
    return fail(errc::not_found, "The history has tasks, agents and usage");
  history::question_words words{asked.target.query.begin(),
                                asked.target.query.end()};
  if (words.size() != asked.target.query.size())
    return fail(errc::invalid_argument, "A parameter is given twice");
  auto format = std::exchange(words["format"], {});
  if (!format.empty() && format != "json" && format != "csv")
    return fail(errc::invalid_argument, "format must be json or csv");
  return history::read_question(
    kind->second, std::move(words),
    to_nanoseconds(std::chrono::system_clock::now()));
}

} // namespace

answer serve_history(master_reader& reader, const exchange& asked) {
  auto question = history_question(asked);
  if (!question)
    return question.error();
  session::ToolRequest request;
  request.set_query_history(question->query.SerializeAsString());
  auto response = reader.ask(std::move(request));
  if (!response)
    return response.error();
  history::Answer page;
  if (!page.ParseFromString(response->history()))
    return fail(errc::store_corrupt, "The history's answer is malformed");
  auto report = history::make_report(*question, page);
  if (!report)
    return report.error();
  if (asked.query("format") != "csv")
    return http_response{
      200,
      {{"Content-Type", "application/json"}, {"Cache-Control", "no-store"}},
      to_json(*report)};
  return http_response{200,
                       {{"Content-Type", "text/csv; charset=utf-8"},
                        {"Cache-Control", "no-store"},
                        {"Agora-Next", percent_encode(page.next())},
                        {"Agora-Notes", to_json((*report)["notes"])}},
                       history::to_csv(history::report_columns(*question),
                                       (*report)["rows"].items())};
}

} // namespace agora::web
