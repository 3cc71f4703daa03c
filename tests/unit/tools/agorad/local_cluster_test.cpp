// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/support/scratch_directory.hpp"
#include "tools/agorad/local_cluster.hpp"
#include "tools/agorad/local_ports.hpp"
#include "tools/agorad/work_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <unistd.h>

namespace agora {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::IsSupersetOf;
using testing::Not;

TEST(local_cluster, has_a_master_and_agents_with_ports_of_their_own) {
  local_settings settings;
  settings.agents = 2;
  settings.resources = "cpus:4";
  auto parts = local_parts(settings, "/work", {{"127.0.0.1", 7050}});
  ASSERT_EQ(parts.size(), 3u);
  EXPECT_EQ(parts[0].name, "master");
  EXPECT_EQ(parts[0].log_file, "/work/master.log");
  EXPECT_THAT(parts[0].arguments,
              ElementsAre("master", "--listen", "127.0.0.1:7050", "--id", "1",
                          "--peers", "1=127.0.0.1:7050", "--bootstrap",
                          "--work-dir", "/work/master", "--log-level", "info",
                          "--end-with-parent", std::to_string(getpid()),
                          "--log-file", "/work/master.log"));
  EXPECT_THAT(parts[1].arguments, Contains("cpus:4;ports:[31000-31599]"));
  EXPECT_THAT(parts[2].arguments, Contains("cpus:4;ports:[31600-32199]"));
  EXPECT_THAT(parts[2].arguments, Contains("/work/agent-2"));
}

TEST(local_cluster, has_masters_of_which_one_founds) {
  local_settings settings;
  settings.agents = 1;
  settings.masters = 3;
  auto parts = local_parts(
    settings, "/work",
    {{"127.0.0.1", 7050}, {"127.0.0.1", 7051}, {"127.0.0.1", 7052}});
  ASSERT_EQ(parts.size(), 4u);
  EXPECT_EQ(parts[0].name, "master-1");
  EXPECT_EQ(parts[2].log_file, "/work/master-3.log");
  EXPECT_THAT(parts[0].arguments, Contains("--bootstrap"));
  for (size_t i = 0; i < 3; ++i)
    EXPECT_THAT(parts[i].arguments,
                IsSupersetOf({"--id", std::to_string(i + 1).c_str(),
                              "1=127.0.0.1:7050,2=127.0.0.1:7051,"
                              "3=127.0.0.1:7052"}));
  EXPECT_THAT(parts[1].arguments, Not(Contains("--bootstrap")));
  EXPECT_THAT(parts[3].arguments,
              Contains("127.0.0.1:7050,127.0.0.1:7051,127.0.0.1:7052"));
}

TEST(local_cluster, leaves_ports_to_who_names_them) {
  local_settings settings;
  settings.resources = "ports:[1-2]";
  auto parts = local_parts(settings, "/work", {{"127.0.0.1", 7050}});
  EXPECT_THAT(parts[1].arguments, Contains("ports:[1-2]"));
}

TEST(local_ports, AreDisjointAndNotEphemeralForTenAgents) {
  for (uint32_t i = 0; i < local_agents_limit; ++i) {
    auto own = local_agent_ports(AGORA_LOCAL_DIRECTORY, i);
    EXPECT_LE(own.last, 65535u);
    EXPECT_TRUE(i >= 10 || own.last < 32768 || own.first > 60999) << i;
    for (uint32_t j = 0; j < i; ++j) {
      auto other = local_agent_ports(AGORA_LOCAL_DIRECTORY, j);
      EXPECT_TRUE(other.last < own.first || own.last < other.first) << i;
    }
  }
}

TEST(local_ports, StayInAnOlderDirectoryWithVolumes) {
  scratch_directory scratch;
  std::filesystem::create_directories(scratch.file("agent-3/volumes/roles"));
  ASSERT_FALSE(mark_local_ports(scratch.path()));
  EXPECT_EQ(to_string(local_agent_ports(scratch.path(), 2)), "32200-32799");
  EXPECT_EQ(to_string(local_agent_ports(scratch.path(), 3)), "32800-33399");
}

TEST(work_directory, is_held_by_one) {
  scratch_directory scratch;
  {
    auto first = directory_lock::take(scratch.path());
    ASSERT_TRUE(first);
    auto second = directory_lock::take(scratch.path());
    EXPECT_EQ(code_of(second.error()), errc::store_locked);
  }
  EXPECT_TRUE(directory_lock::take(scratch.path()));
}

TEST(work_directory, is_made_with_its_parents) {
  scratch_directory scratch;
  auto made = make_work_directory(scratch.file("a/b/../c"));
  ASSERT_TRUE(made);
  EXPECT_EQ(*made, scratch.file("a/c"));
  std::ofstream{scratch.file("file")} << "x";
  auto refused = make_work_directory(scratch.file("file/below"));
  EXPECT_THAT(text_of(refused.error()),
              testing::HasSubstr(scratch.file("file/below")));
}

TEST(ports, that_nobody_chose_stay_the_same) {
  scratch_directory scratch;
  auto first = take_port(scratch.path(), "127.0.0.1", 0, tcp_reserve);
  ASSERT_TRUE(first) << text_of(first.error());
  note_port(scratch.path(), 0, *first);
  auto again = take_port(scratch.path(), "127.0.0.1", 0, tcp_listen);
  ASSERT_TRUE(again) << text_of(again.error());
  EXPECT_EQ(again->port, first->port);
}

TEST(ports, of_a_node_that_is_starting_go_to_no_other) {
  scratch_directory starting;
  auto first = take_port(starting.path(), "127.0.0.1", 0, tcp_listen);
  ASSERT_TRUE(first) << text_of(first.error());
  scratch_directory had_it_before;
  std::ofstream{had_it_before.file("port")} << first->port;
  auto other = take_port(had_it_before.path(), "127.0.0.1", 0, tcp_listen);
  ASSERT_TRUE(other) << text_of(other.error());
  EXPECT_NE(other->port, first->port);
}

} // namespace
} // namespace agora
