// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/integration/services/services_fixture.hpp"

namespace agora {
namespace {

using testing::HasSubstr;

class SharingCommandsTest : public ServicesTest {
protected:
  void run(const std::vector<std::string>& words) {
    auto done = agora(words);
    EXPECT_EQ(done.code, 0) << words[0] << ": " << done.err;
  }

  testing::AssertionResult explains(const std::string& id,
                                    const std::string& text) {
    std::string seen;
    return testing::AssertionResult{eventually([&] {
             seen = agora({"explain", "app", id}).out;
             return seen.find(text) != std::string::npos;
           })}
           << seen;
  }
};

TEST_F(SharingCommandsTest, ALimitHoldsAnAppBackUntilItIsRaised) {
  EXPECT_THAT(agora({"quota", "set", "eng", "--limit", "cpu:1"}).err,
              HasSubstr("no agent has"));
  run({"quota", "set", "eng", "--limit", "cpus:0.2"});
  ASSERT_EQ(
    deploy(app("web", "exec sleep 600") + "instances: 3\nrole: eng/search", {})
      .code,
    0);
  EXPECT_TRUE(reaches("/web", "tasksRunning", 2));
  EXPECT_TRUE(explains("/web", "limit"));
  kill_master();
  start_master();
  EXPECT_THAT(agora({"roles"}).out, HasSubstr("cpus 0.2"));
  run({"quota", "remove", "eng"});
  EXPECT_TRUE(reaches("/web", "tasksRunning", 3));
}

TEST_F(SharingCommandsTest, ReservationsServeOnlyTheirRole) {
  for (const auto* name : {"one", "two"})
    run({"reserve", id_of_agent(name), "--role", "eng", "cpus:4"});
  ASSERT_EQ(deploy(app("web", "exec sleep 600"), {}).code, 0);
  EXPECT_TRUE(explains("/web", "it is reserved: cpus:4 for eng"));
  EXPECT_EQ(agora({"run", "--role", "eng/db", "--", "echo", "in"}).out, "in\n");
  std::ofstream{file("jobs")} << "echo batch\n";
  EXPECT_EQ(agora({"batch", "--role", "eng", file("jobs")}).out, "batch\n");
  run({"unreserve", id_of_agent("one"), "--role", "eng", "all"});
  EXPECT_TRUE(reaches("/web", "tasksRunning", 1));
}

TEST_F(SharingCommandsTest, BadInputAndDryRunsChangeNothing) {
  auto one = id_of_agent("one");
  run({"reserve", one, "--role", "db", "disk:100"});
  run({"volume", "create", one, "v", "--role", "db", "--size", "100"});
  auto state = [&] {
    return agora({"roles"}).out + agora({"reservations"}).out
           + agora({"volumes"}).out;
  };
  auto before = state();
  const std::vector<std::pair<std::vector<std::string>, std::string>> cases{
    {{"weight", "set", "a//b", "2"}, "empty part"},
    {{"run", "--role", "a/../b", "--", "true"}, "'..'"},
    {{"quota", "set", "a", "--guarantee", "cpus:11"}, "by cpus:3"},
    {{"reserve", one, "--role", "db", "cpus:5"}, "does not have"},
    {{"unreserve", one, "--role", "db", "disk:100"}, "volume v"},
    {{"volume", "create", one, "w", "--role", "db", "--size", "1", "--path",
      "../x"},
     "sandbox"}};
  for (const auto& [words, reason] : cases) {
    auto refused = agora(words);
    EXPECT_NE(refused.code, 0) << words[0];
    EXPECT_THAT(refused.err, HasSubstr(reason));
  }
  EXPECT_THAT(
    agora({"quota", "set", "a", "--guarantee", "cpus:6", "--dry-run"}).out,
    HasSubstr("loses 2"));
  run({"weight", "set", "a", "3", "--dry-run"});
  run({"drain", one, "--dry-run"});
  EXPECT_EQ(state(), before);
  EXPECT_THAT(agora({"agents"}).out, testing::Not(HasSubstr("drain")));
}

} // namespace
} // namespace agora
