// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/history_report/csv.hpp"
#include "runtime/history_report/report.hpp"

#include <gmock/gmock.h>

namespace agora::history {

namespace {

using testing::HasSubstr;

constexpr int64_t report_hour_ns = 3'600'000'000'000;

/// The notes or the error, for a history from 01:00 to 09:00 with a gap.
std::string notes_for(Query::Kind kind, const question_words& words) {
  Answer answer;
  answer.set_begins_ns(report_hour_ns);
  answer.set_now_ns(9 * report_hour_ns);
  answer.set_is_unknown(words.contains("at"));
  auto& gap = *answer.add_gaps();
  gap.set_from_ns(2 * report_hour_ns);
  gap.set_until_ns(3 * report_hour_ns);
  auto asked = read_question(kind, words, answer.now_ns());
  if (!asked)
    return text_of(asked.error());
  auto made = make_report(*asked, answer);
  return made ? to_json((*made)["notes"]) : text_of(made.error());
}

TEST(HistoryReport, SaysWhatItDoesNotCover) {
  EXPECT_THAT(notes_for(Query::TASKS_AT, {{"at", "0:30"}}),
              HasSubstr("before the history begins, at 1970-01-01T01:00"));
  EXPECT_THAT(notes_for(Query::TASKS_AT, {{"at", "2:30"}}),
              HasSubstr("is unknown: the history has a gap"));
  EXPECT_THAT(notes_for(Query::TASKS_AT, {{"at", "today 10:00"}}),
              HasSubstr("in the future"));
  EXPECT_THAT(notes_for(Query::EVENTS, {{"until", "0:30"}}),
              HasSubstr("before the history begins"));
  EXPECT_THAT(notes_for(Query::USAGE, {{"since", "30d"}}),
              HasSubstr("begins only at"));
  EXPECT_THAT(notes_for(Query::EVENTS, {{"zone", "Asia/Tokyo"}}),
              HasSubstr("gap from 1970-01-01T11:00:00.000+09:00"));
}

TEST(HistoryReport, RefusesBadParameters) {
  for (const auto* name : {"sinse", "since", "kind", "by", "limit", "zone"})
    EXPECT_FALSE(read_question(Query::EVENTS, {{name, "1x"}}, 0)) << name;
  EXPECT_EQ(notes_for(Query::EVENTS, {{"since", "1h"}, {"until", "2h"}}),
            "since is later than until");
}

TEST(HistoryReport, KeepsNamesTextInCsv) {
  json_array rows;
  for (const auto* name : {"=1+1", " @x", "a-\"b\",\nc", ""})
    rows.emplace_back(json_object{{"name", name}, {"cpus", 0.5}});
  EXPECT_EQ(to_csv(rows[0], rows),
            "name,cpus\r\n\"'=1+1\",0.5\r\n\"' @x\",0.5\r\n"
            "\"a-\"\"b\"\",\\nc\",0.5\r\n\"\",0.5\r\n");
}

} // namespace

} // namespace agora::history
