// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/digest_agreement.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>
#include <vector>

namespace agora {
namespace {

using testing::HasSubstr;

session::LogStatus
saying(const std::vector<std::pair<uint64_t, uint64_t>>& points) {
  session::LogStatus said;
  said.set_cluster_id("here");
  for (auto& [index, digest] : points) {
    auto& point = *said.add_digests();
    point.set_index(index);
    point.set_digest(digest);
  }
  return said;
}

TEST(digest_agreement, copies_agree_until_their_last_common_entry) {
  digest_agreement all;
  all.add("m1", saying({{256, 1}, {512, 2}, {600, 3}}));
  all.add("m2", saying({{256, 1}, {512, 2}, {590, 9}}));
  all.add("m3", saying({{256, 1}}));
  EXPECT_TRUE(all.is_decided());
  EXPECT_TRUE(all.agree());
  auto report = all.report();
  EXPECT_EQ(report.problem(), "");
  EXPECT_EQ(report.copies(0).agrees_until(), 512u);
  EXPECT_EQ(report.copies(1).agrees_until(), 512u);
  EXPECT_EQ(report.copies(2).agrees_until(), 256u);
}

TEST(digest_agreement, a_difference_is_named_with_entry_and_copies) {
  digest_agreement all;
  all.add("m1", saying({{256, 1}, {512, 2}}));
  all.add("m2", saying({{256, 1}, {512, 0xbad}}));
  all.add("m3", saying({{256, 1}, {512, 2}}));
  EXPECT_TRUE(all.is_decided());
  EXPECT_FALSE(all.agree());
  auto text = all.report().problem();
  EXPECT_THAT(text, HasSubstr("DIFFER at entry 512"));
  EXPECT_THAT(text, HasSubstr("agreed at entry 256"));
  EXPECT_THAT(text, HasSubstr("0000000000000002 at m1, m3"));
  EXPECT_THAT(text, HasSubstr("0000000000000bad at m2"));
  EXPECT_FALSE(all.report().agree());
}

TEST(digest_agreement, nothing_in_common_is_asked_again) {
  digest_agreement all;
  all.add("m1", saying({{256, 1}}));
  all.add("m2", saying({{100, 5}}));
  EXPECT_FALSE(all.is_decided());
  EXPECT_FALSE(all.all_compared());
  EXPECT_THAT(all.report().problem(), HasSubstr("an entry in common"));
  EXPECT_TRUE(all.report().agree()) << "nothing differs";
  all.add("m2", saying({{256, 1}}));
  EXPECT_TRUE(all.is_decided());
  EXPECT_TRUE(all.all_compared());
  EXPECT_EQ(all.report().problem(), "");
}

TEST(digest_agreement, one_alone_and_one_that_is_missing_are_said) {
  digest_agreement alone;
  alone.add("m1", saying({{1, 1}}));
  EXPECT_TRUE(alone.is_decided());
  EXPECT_THAT(alone.report().problem(), HasSubstr("one copy only"));
  digest_agreement all;
  all.add("m1", saying({{1, 1}}));
  all.add("m2", saying({{1, 1}}));
  all.missing("m3", "no answer");
  EXPECT_TRUE(all.is_decided()) << "who is down is not waited for";
  EXPECT_EQ(all.report().copies(2).problem(), "no answer");
  EXPECT_EQ(all.report().problem(), "");
}

TEST(digest_agreement, copies_of_two_clusters_are_not_taken_for_one) {
  digest_agreement all;
  all.add("m1", saying({{1, 1}}));
  auto other = saying({{1, 1}});
  other.set_cluster_id("there");
  all.add("m2", other);
  EXPECT_FALSE(all.agree());
  EXPECT_THAT(all.report().problem(), HasSubstr("cluster there"));
}

} // namespace
} // namespace agora
