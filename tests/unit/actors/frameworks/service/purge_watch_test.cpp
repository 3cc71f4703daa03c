// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/purge_watch.hpp"

#include <gtest/gtest.h>

namespace agora::service {
namespace {

TEST(PurgeWatchTest, ADeletionExpiresOnlyOnceAllOfItsDataIsGone) {
  using ids = purge_watch::retained_ids;
  constexpr timestamp day = 86'400'000;
  service_context context{1};
  auto& deleted = context.table.deleted;
  for (const std::string name : {"db", "files"}) {
    DeletedRecord record;
    record.mutable_spec();
    auto& reservation = (*record.mutable_reservations())[name];
    reservation.mutable_place()->mutable_agent_id()->set_value("agent");
    deleted.add({day, "/" + name}, record);
  }
  std::optional<ids> answer;
  purge_watch watch{context, [&] {
                      return answer;
                    }};
  auto records_after = [&](const std::vector<std::optional<ids>>& answers) {
    for (const auto& next : answers) {
      answer = next;
      context.now += day;
      watch.run_if_due();
    }
    return deleted.records().size();
  };
  EXPECT_EQ(records_after({ids{}, ids{}, ids{}}), 2U);
  context.now += 30 * day;
  EXPECT_EQ(records_after({std::nullopt, std::nullopt}), 2U);
  EXPECT_EQ(records_after({ids{"agent"}, ids{"agent"}}), 2U);
  EXPECT_EQ(records_after({ids{}, ids{"db.0"}, ids{"db.0"}, ids{}}), 2U);
  EXPECT_EQ(records_after({ids{}}), 0U);
  EXPECT_FALSE(watch.next_deadline());
}

} // namespace
} // namespace agora::service
