// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// Three masters, real processes, and what may happen to them.
#include "tests/integration/tools/local_cluster_fixture.hpp"
#include "tests/support/gate.hpp"
#include "tests/support/reserved_address.hpp"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

namespace agora {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class MastersTest : public local_cluster_fixture {
protected:
  /// Three masters and an agent that is attached.
  void start() {
    auto arguments = local_arguments(1);
    arguments.insert(arguments.end(), {"--masters", "3"});
    cluster_ = std::make_unique<child_process>(arguments);
    ASSERT_TRUE(cluster_->wait_for_output("agent-1 started, pid "))
      << cluster_->err();
    ASSERT_TRUE(eventually([this] {
      return agora({"agents"}).out.find("attached") != std::string::npos
             && all_have_caught_up();
    }))
      << cluster_->err();
  }

  std::string port_of(int master) const {
    std::string port;
    auto at = master == 1
                ? std::string{"cluster/port"}
                : "cluster/master-" + std::to_string(master) + "/port";
    std::ifstream{scratch_.file(at)} >> port;
    return port;
  }

  std::string address_of(int master) const {
    return "127.0.0.1:" + port_of(master);
  }

  ended_program agora(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), {"agora", "--master",
                                         address_of(1) + "," + address_of(2)
                                           + "," + address_of(3)});
    return run_program(std::move(arguments));
  }

  /// The number of the master that leads; 0 if there is none.
  int leader() const {
    auto list = agora({"masters", "--output", "json"}).out;
    auto mark = std::string{"\"leader\": "};
    auto at = list.find(mark);
    return at == std::string::npos ? 0
                                   : std::atoi(list.c_str() + at + mark.size());
  }

  /// A busy machine may cause an election at any time.
  int await_leader() const {
    int found = 0;
    EXPECT_TRUE(eventually([&] {
      found = leader();
      return found != 0;
    }));
    return found;
  }

  int a_follower() const {
    return await_leader() == 1 ? 2 : 1;
  }

  static std::string name_of(int master) {
    return "master-" + std::to_string(master);
  }

  void signal(int master, int what) const {
    ::kill(pid_of(name_of(master)), what);
  }

  std::string log_of(int master) const {
    std::ifstream in{scratch_.file("cluster/" + name_of(master) + ".log")};
    std::stringstream all;
    all << in.rdbuf();
    return all.str();
  }

  bool all_have_caught_up() const {
    return has_three_current_voters(agora({"masters"}));
  }

  /// Of none of the cluster's masters.
  reserved_address spare_address_;
};

TEST_F(MastersTest, AnotherOneLeadsWhenTheLeaderIsKilledAndATaskRunsOn) {
  start();
  auto gate = scratch_.file("gate");
  child_process run{
    {program("agora"), "--master",
     address_of(1) + "," + address_of(2) + "," + address_of(3), "run", "--",
     "/bin/sh", "-c",
     "echo started; " + test::wait_for_gate(gate) + "; echo ended; exit 7"}};
  ASSERT_TRUE(run.wait_for_output("started")) << run.err();
  auto old = await_leader();
  ASSERT_NE(old, 0);
  // If the supervisor restarted it at once, it could win the election.
  cluster_->signal(SIGSTOP);
  signal(old, SIGKILL);
  ASSERT_TRUE(eventually([&] {
    auto now = leader();
    return now != 0 && now != old;
  }));
  cluster_->signal(SIGCONT);
  // The new leader learns the task's state from the agent.
  EXPECT_TRUE(eventually([this] {
    return agora({"tasks"}).out.find("running") != std::string::npos;
  }));
  std::ofstream{gate} << "open";
  EXPECT_EQ(run.wait(std::chrono::seconds{60}), 7) << run.err();
  EXPECT_THAT(run.out(), HasSubstr("ended"));
  // The supervisor has started it again, and it follows.
  ASSERT_TRUE(eventually([this] {
    return all_have_caught_up();
  }))
    << agora({"masters"}).out;
}

TEST_F(MastersTest, ALeaderThatWasStoppedForAWhileStepsDown) {
  start();
  auto old = await_leader();
  signal(old, SIGSTOP);
  ASSERT_TRUE(eventually([&] {
    auto now = leader();
    return now != 0 && now != old;
  }));
  EXPECT_EQ(agora({"run", "--", "/bin/true"}).code, 0);
  signal(old, SIGCONT);
  ASSERT_TRUE(eventually([&] {
    return log_of(old).find("master follows leader=127.0.0.1")
           != std::string::npos;
  }));
  EXPECT_EQ(agora({"run", "--", "/bin/true"}).code, 0);
}

TEST_F(MastersTest, WithoutAMajorityNothingIsDecidedAndItIsSaid) {
  start();
  auto leads = await_leader();
  std::set<int> stopped;
  for (int i = 1; i <= 3; ++i)
    if (i != leads && stopped.insert(i).second)
      signal(i, SIGSTOP);
  auto status = agora({"--timeout", "5s", "status"});
  auto agents = agora({"--timeout", "5s", "--output", "json", "agents"});
  auto offers = agora({"--timeout", "5s", "offers"});
  auto kill = agora({"--timeout", "5s", "teardown", "nobody"});
  auto list = agora({"--timeout", "5s", "masters"});
  // The way out if they never come back.
  auto saved = agora({"--timeout", "5s", "backup", "--from",
                      std::to_string(leads), scratch_.file("saved")});
  for (auto one : stopped)
    signal(one, SIGCONT);
  EXPECT_EQ(status.code, 3) << status.out;
  EXPECT_THAT(status.out, HasSubstr("1 attached"));
  EXPECT_THAT(status.err, HasSubstr("this is what master " + address_of(leads)
                                    + " knew as of "));
  EXPECT_EQ(agents.code, 3) << agents.err;
  EXPECT_THAT(agents.out, testing::StartsWith("{"));
  EXPECT_THAT(agents.out, HasSubstr("\"attached\""));
  EXPECT_THAT(agents.err, HasSubstr("may be old"));
  for (auto& one : {offers, kill}) {
    EXPECT_EQ(one.code, 3) << one.out;
    EXPECT_EQ(one.out, "");
    EXPECT_THAT(one.err, Not(HasSubstr("may be old")));
  }
  EXPECT_EQ(list.code, 3) << list.err;
  EXPECT_THAT(list.out, HasSubstr("may be old"));
  EXPECT_EQ(saved.code, 0) << saved.err;
  auto restored = run_program({"agorad", "restore", scratch_.file("saved"),
                               "--data", scratch_.file("restored"),
                               "--advertise", spare_address_.text()});
  EXPECT_EQ(restored.code, 0) << restored.err;
  EXPECT_TRUE(eventually([this] {
    return agora({"status"}).code == 0;
  }));
}

// As the default address is, when the master there does not lead.
TEST_F(MastersTest, OneAddressIsEnoughToFindTheLeader) {
  start();
  auto run = run_program(
    {"agora", "--master", address_of(a_follower()), "run", "--", "/bin/true"});
  EXPECT_EQ(run.code, 0) << run.err;
}

TEST_F(MastersTest, LeadershipIsHandedOver) {
  start();
  auto to = a_follower();
  auto done = agora({"masters", "transfer", std::to_string(to)});
  EXPECT_EQ(done.code, 0) << done.err;
  EXPECT_EQ(leader(), to);
  auto unknown = agora({"masters", "transfer", "9"});
  EXPECT_EQ(unknown.code, 4) << unknown.err;
  EXPECT_THAT(unknown.err, HasSubstr("there is no master 9"));
}

TEST_F(MastersTest, AMasterThatLostItsDiskIsTakenInAnew) {
  start();
  ASSERT_EQ(agora({"run", "--", "/bin/true"}).code, 0);
  auto lost = await_leader() == 3 ? 2 : 3;
  auto data = scratch_.file("cluster/" + name_of(lost) + "/data");
  signal(lost, SIGSTOP);
  std::filesystem::remove_all(data);
  signal(lost, SIGKILL);
  // Under its old number nobody talks to it.
  ASSERT_TRUE(eventually([&] {
    return log_of(leader()).find("is known with another data directory")
           != std::string::npos;
  }));
  auto number = std::to_string(lost);
  auto removed = agora({"masters", "remove", number});
  EXPECT_EQ(removed.code, 0) << removed.err;
  auto added = agora({"masters", "add", number + "=" + address_of(lost)});
  EXPECT_EQ(added.code, 0) << added.err;
  EXPECT_TRUE(eventually([this] {
    return all_have_caught_up();
  }))
    << agora({"masters"}).out;
}

TEST_F(MastersTest, AgentsAndFrameworksFollowAMasterThatWasAddedLater) {
  start();
  auto gate = scratch_.file("gate");
  // It is told of one master only.
  child_process run{
    {program("agora"), "--master", address_of(1), "run", "--", "/bin/sh", "-c",
     "echo started; " + test::wait_for_gate(gate) + "; exit 7"}};
  ASSERT_TRUE(run.wait_for_output("started")) << run.err();
  child_process fourth{{program("agorad"), "master", "--id", "4", "--work-dir",
                        scratch_.file("fourth"), "--listen", "127.0.0.1:0"}};
  ASSERT_TRUE(fourth.wait_for_output("master up listen=")) << fourth.err();
  std::string port;
  std::ifstream{scratch_.file("fourth/port")} >> port;
  auto added = agora({"masters", "add", "4=127.0.0.1:" + port});
  ASSERT_EQ(added.code, 0) << added.err;
  // It cannot lead until it has caught up and votes.
  ASSERT_TRUE(eventually([this] {
    return agora({"masters", "transfer", "4"}).code == 0;
  }))
    << agora({"masters"}).out;
  ASSERT_TRUE(eventually([this] {
    return leader() == 4;
  }));
  // Now those that they were told of may go, as far as a quorum allows.
  signal(1, SIGSTOP);
  EXPECT_TRUE(eventually([&] {
    auto list = run_program(
      {"agora", "--master", "127.0.0.1:" + port, "--timeout", "5s", "agents"});
    return list.out.find("attached") != std::string::npos;
  }));
  std::ofstream{gate} << "open";
  EXPECT_EQ(run.wait(std::chrono::seconds{60}), 7) << run.err();
  signal(1, SIGCONT);
}

TEST_F(MastersTest, AFounderThatLostItsDiskFoundsNoSecondCluster) {
  start();
  auto id = agora({"status", "--output", "json"}).out.substr(0, 60);
  signal(1, SIGSTOP);
  std::filesystem::remove_all(scratch_.file("cluster/master-1/data"));
  signal(1, SIGKILL);
  ASSERT_TRUE(eventually([&] {
    return log_of(1).find("belongs to cluster") != std::string::npos;
  }));
  EXPECT_EQ(agora({"status", "--output", "json"}).out.substr(0, 60), id);
}

TEST_F(MastersTest, OneThatCannotBeReachedIsNotTakenIn) {
  start();
  // The port of a service that no machine for tests runs.
  auto added = agora({"masters", "add", "4=127.0.0.1:1"});
  EXPECT_EQ(added.code, 1) << added.out;
  EXPECT_THAT(added.err, testing::StartsWith(
                           "agora: no master 4 answers at 127.0.0.1:1: start"));
}

TEST_F(MastersTest, AMasterListensWhereItsPeersAreTold) {
  auto own = spare_address_.text();
  child_process master{{program("agorad"), "master", "--id", "2", "--peers",
                        "1=127.0.0.1:1,2=" + own, "--data",
                        scratch_.file("data"), "--work-dir",
                        scratch_.file("work")}};
  EXPECT_TRUE(master.wait_for_output("master up listen=" + own))
    << master.err();
  // Where other machines reach it, it takes the same word as with --listen.
  auto open = run_program({"agorad", "master", "--peers", "1=10.1.2.3:4",
                           "--work-dir", scratch_.file("work")});
  EXPECT_EQ(open.code, 2);
  EXPECT_THAT(open.err, HasSubstr("--insecure-listen"));
}

TEST_F(MastersTest, NonsenseIsRefusedWithTheReason) {
  auto refusal = [this](std::vector<std::string> flags) {
    std::vector<std::string> all{"agorad",           "master",   "--work-dir",
                                 scratch_.file("m"), "--listen", "127.0.0.1:0"};
    all.insert(all.end(), flags.begin(), flags.end());
    auto ended = run_program(all);
    EXPECT_EQ(ended.code, 2) << ended.err;
    return ended.err;
  };
  EXPECT_THAT(refusal({"--id", "0"}), HasSubstr("id: at least 1"));
  EXPECT_THAT(refusal({"--peers", "127.0.0.1:1"}),
              HasSubstr("NUMBER=HOST:PORT"));
  EXPECT_THAT(refusal({"--peers", "1=127.0.0.1:1,1=127.0.0.1:2"}),
              HasSubstr("must differ"));
  EXPECT_THAT(refusal({"--peers", "1=10.1.2.3:4"}),
              HasSubstr("and not at 10.1.2.3:4"));
}

} // namespace
} // namespace agora
