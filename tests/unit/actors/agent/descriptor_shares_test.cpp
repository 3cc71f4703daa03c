// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/descriptor_shares.hpp"

#include <gtest/gtest.h>

namespace agora {
namespace {

TEST(DescriptorShares, EndsOnlyWhatItMustOfTheLargestTenant) {
  std::vector<descriptor_use> uses{{container_id{"a1"}, "a", 30},
                                   {container_id{"a2"}, "a", 35},
                                   {container_id{"b"}, "b", 50}};
  EXPECT_TRUE(over_descriptor_budget(uses, 115).empty());
  auto chosen = over_descriptor_budget(uses, 100);
  ASSERT_EQ(chosen.size(), 1U);
  EXPECT_EQ(chosen[0].container.text(), "a2");
}

TEST(DescriptorShares, SparesATenantWithAUserOfItsOwn) {
  EXPECT_TRUE(
    over_descriptor_budget({{container_id{"a"}, "a", 500}}, 100).empty());
}

} // namespace
} // namespace agora
