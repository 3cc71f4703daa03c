// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/output/log_views.hpp"

#include "agora/cluster/entries.pb.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace agora {
namespace {

using testing::HasSubstr;

TEST(log_views, an_entry_is_a_line_with_its_type_and_its_fields) {
  cluster::Entry entry;
  entry.set_version(4);
  entry.set_proposed_ns(1'764'600'000'000'000'000);
  auto& killed = *entry.mutable_kill_requested();
  killed.mutable_framework_id()->set_value("f1");
  killed.mutable_task_id()->set_value("t1");
  auto shown = shown_entry(12, 3, 0, entry.SerializeAsString(), true);
  EXPECT_EQ(shown.kind(), "command");
  auto line = line_of(shown, {});
  EXPECT_THAT(line, HasSubstr("12"));
  EXPECT_THAT(line, HasSubstr("2025-12-01 14:40:00Z"));
  EXPECT_THAT(line, HasSubstr("kill_requested"));
  EXPECT_THAT(line, HasSubstr("framework_id=f1 task_id=t1"));
  EXPECT_EQ(line.find('\n'), line.size() - 1);
}

TEST(log_views, a_summary_is_bounded_and_drives_no_terminal) {
  cluster::FrameworkEnded ended;
  ended.mutable_framework_id()->set_value("\x1b[2J");
  ended.set_reason(std::string(10'000, 'x'));
  auto text = summary_of(ended);
  EXPECT_LT(text.size(), 200u);
  EXPECT_THAT(text, HasSubstr("framework_id=\\x1b[2J"));
  EXPECT_THAT(text, HasSubstr("..."));
}

TEST(log_views, what_cannot_be_read_is_said) {
  auto shown = shown_entry(5, 1, 0, "\xff\xff", true);
  EXPECT_THAT(line_of(shown, {}), HasSubstr("2 bytes cannot be read"));
  EXPECT_THAT(line_of(shown_entry(5, 1, 9, "", true), {}),
              HasSubstr("does not know"));
}

TEST(log_views, members_and_what_is_not_decided_are_told) {
  log::Configuration members;
  auto& one = *members.add_members();
  one.set_number(2);
  one.set_address("h:1");
  one.set_learner(true);
  auto line
    = line_of(shown_entry(5, 1, 2, members.SerializeAsString(), false), {});
  EXPECT_THAT(line, HasSubstr("configuration"));
  EXPECT_THAT(line, HasSubstr("(not committed) 2=h:1 (learns)"));
  EXPECT_THAT(line_of(shown_entry(6, 1, 1, "", true), {}), HasSubstr("no_op"));
}

TEST(log_views, a_copy_is_a_row_also_if_it_does_not_answer) {
  inspection::LogReport logs;
  auto& good = *logs.add_logs();
  good.set_where("h1:7050");
  good.set_role("leader");
  good.mutable_status()->set_number(1);
  good.mutable_status()->set_term(4);
  good.mutable_status()->set_first_index(10);
  good.mutable_status()->set_applied_index(20);
  good.mutable_status()->add_digests()->set_digest(0xab);
  auto& bad = *logs.add_logs();
  bad.set_where("h2:7050");
  bad.mutable_status()->set_number(2);
  bad.set_role("no answer");
  bad.set_problem("connection refused");
  auto text = view_of(logs, {});
  EXPECT_THAT(text, HasSubstr("00000000000000ab"));
  EXPECT_THAT(text, HasSubstr("no answer"));
  EXPECT_THAT(text, HasSubstr("h2:7050: connection refused"));
}

} // namespace
} // namespace agora
