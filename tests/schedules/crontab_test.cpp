// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/schedule/crontab.hpp"

#include <gtest/gtest.h>

namespace agora::jobs {

namespace {

TEST(Crontab, VariablesApplyToTheLinesBelowThem) {
  const auto entries
    = *parse_crontab("A = ' x '\n# Backup\n @daily A=1 run # now\n"
                     "A=$HOME # text\n\n-1\t2  * * mon run",
                     crontab_form::user);
  ASSERT_EQ(entries.size(), 2U);
  EXPECT_EQ(entries[0].variables.at("A"), " x ");
  EXPECT_EQ(entries[0].comment, "Backup");
  EXPECT_EQ(entries[0].command, "A=1 run # now");
  EXPECT_EQ(entries[1].variables.at("A"), "$HOME # text");
  EXPECT_EQ(entries[1].comment, "");
  EXPECT_EQ(entries[1].cron, "1 2 * * mon");
  EXPECT_EQ(entries[1].line, 6U);
}

TEST(Crontab, PercentBeginsTheInput) {
  const auto entry
    = parse_crontab(R"(@daily joe a \%F \n\\%one%%5\%)", crontab_form::system)
        ->at(0);
  EXPECT_EQ(entry.user, "joe");
  EXPECT_EQ(entry.command, R"(a %F \n\\)");
  EXPECT_EQ(entry.input, "one\n\n5%\n");
}

} // namespace

} // namespace agora::jobs
