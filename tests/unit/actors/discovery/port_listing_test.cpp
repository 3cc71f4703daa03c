// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/port_listing.hpp"
#include "runtime/base/text_file.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gtest/gtest.h>

namespace agora::discovery {
namespace {

TEST(PortListing, KeepsFormerPortsUntilAnUpdate) {
  const scratch_directory directory;
  auto file = directory.file("ports");
  const std::vector<node_address> udp{{"10.0.0.1", 6000}};
  ASSERT_FALSE(port_listing{file}.update({{"10.0.0.1", 5432}}, {}));
  port_listing restarted{file};
  ASSERT_FALSE(restarted.extend({}, udp));
  ASSERT_FALSE(restarted.extend({}, udp));
  EXPECT_EQ(*read_text_file(file, 1024),
            "5432/tcp@10.0.0.1,6000/udp@10.0.0.1\n");
  ASSERT_FALSE(restarted.update({}, udp));
  EXPECT_EQ(*read_text_file(file, 1024), "6000/udp@10.0.0.1\n");
}

} // namespace
} // namespace agora::discovery
