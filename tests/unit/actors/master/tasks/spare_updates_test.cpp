// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/tasks/spare_updates.hpp"

#include <gtest/gtest.h>

namespace agora {
namespace {

TEST(SpareUpdatesTest, OnlySmallUpdatesAreReusedAndKeepNoContent) {
  session::MasterToScheduler body;
  auto& small = spare_updates::add_to(*body.add_events());
  small.mutable_status()->set_data("private");
  auto& large = spare_updates::add_to(*body.add_events());
  large.mutable_status()->set_data(std::string(1'000, 'x'));
  ASSERT_FALSE(body.SerializeAsString().empty());
  spare_updates::collect(body);
  v1::scheduler::Event next;
  ASSERT_EQ(&spare_updates::add_to(next), &small);
  EXPECT_EQ(small.mutable_status()->ByteSizeLong(), 0U);
}

} // namespace
} // namespace agora
