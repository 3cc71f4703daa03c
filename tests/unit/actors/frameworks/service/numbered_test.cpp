// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class NumberedTest : public ServiceTest {
protected:
  std::string deploy(const std::string& command, int instances = 3) {
    return put("/db", "'numbered':true,'healthChecks':[{'protocol':'TCP'}],"
                      "'cmd':'"
                        + command
                        + "','instances':" + std::to_string(instances));
  }

  int number_of(const std::string& task) const {
    return std::stoi(environment_of(tasks.at(task)).at("AGORA_INSTANCE"));
  }

  /// `Ids` are those of tasks.
  template <class Ids>
  std::multiset<int> numbers_of(const Ids& ids) const {
    std::multiset<int> numbers;
    for (const auto& id : ids)
      numbers.insert(number_of(id));
    return numbers;
  }

  std::multiset<int> live_numbers() const {
    std::multiset<int> numbers;
    for (const auto& entry : tasks)
      numbers.insert(number_of(entry.first));
    return numbers;
  }

  std::string task_with(int number) const {
    for (const auto& entry : tasks)
      if (number_of(entry.first) == number)
        return entry.first;
    return {};
  }
};

TEST_F(NumberedTest, AllStartAtOnceAndAFailedOneKeepsItsNumber) {
  deploy("v1");
  EXPECT_THAT(numbers_of(offer()), ElementsAre(0, 1, 2));
  update(task_with(1), v1::TASK_FAILED);
  pass(2'000);
  EXPECT_THAT(numbers_of(offer()), ElementsAre(1));
}

TEST_F(NumberedTest, AnUpgradeGoesDownOneAtATimeAcrossFailovers) {
  deploy("v1");
  converge();
  auto deployment = deploy("v2");
  for (auto number : {2, 1, 0}) {
    ASSERT_THAT(numbers_of(killed), ElementsAre(number));
    EXPECT_THAT(offer(), IsEmpty()) << "its predecessor has not ended";
    update(task_with(number), v1::TASK_KILLED);
    ASSERT_THAT(numbers_of(offer()), ElementsAre(number));
    fail_over();
    for (const auto& entry : std::map{tasks})
      update(entry.first, v1::TASK_RUNNING);
    EXPECT_THAT(killed, IsEmpty()) << "the new one is not healthy yet";
    report_health(task_with(number), true);
  }
  EXPECT_EQ(outcome_of(deployment), "SUCCEEDED");
  EXPECT_EQ(count_by(command_of), (counts{{"v2", 3}}));
}

TEST_F(NumberedTest, UnhealthyPeersAreNotKilledWhileOneIsBeingReplaced) {
  deploy("v1");
  converge();
  deploy("v2");
  update(task_with(2), v1::TASK_KILLED);
  offer();
  report_health(task_with(0), false);
  EXPECT_THAT(killed, IsEmpty());
  report_health(task_with(2), true);
  EXPECT_THAT(numbers_of(killed), ElementsAre(0));
}

TEST_F(NumberedTest, ARollbackDoesNotWaitForTheBrokenVersion) {
  deploy("good");
  converge();
  auto deployment = deploy("broken");
  update(task_with(2), v1::TASK_KILLED);
  update(offer().at(0), v1::TASK_RUNNING);
  auto untouched = task_with(1);
  request("DELETE", "/v2/deployments/" + deployment);
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"good", 3}}));
  EXPECT_EQ(task_with(1), untouched);
}

TEST_F(NumberedTest, ANumberIsFreeOnlyWhenItsInstanceHasEnded) {
  deploy("v1", 4);
  converge();
  deploy("v1", 2);
  EXPECT_THAT(numbers_of(killed), ElementsAre(2, 3));
  deploy("v1", 4);
  update(task_with(3), v1::TASK_KILLED);
  EXPECT_THAT(numbers_of(offer()), ElementsAre(3));
}

TEST_F(NumberedTest, ScalingDownFromTooManyStillUpgradesOneAtATime) {
  agents = {{"a", 5}};
  deploy("v1", 10);
  converge();
  deploy("v2", 3);
  EXPECT_THAT(numbers_of(killed), ElementsAre(3, 4));
  update(task_with(3), v1::TASK_KILLED);
  update(task_with(4), v1::TASK_KILLED);
  EXPECT_THAT(numbers_of(killed), ElementsAre(2));
}

TEST_F(NumberedTest, TwoDrainsAtOnceMoveOneInstanceAtATime) {
  deploy("v1");
  converge();
  v1::scheduler::Event drains;
  for (const auto* host : {"a", "b"}) {
    auto& drain = *drains.mutable_inverse_offers()->add_inverse_offers();
    drain.mutable_id()->set_value(host);
    drain.mutable_agent_id()->set_value(host);
  }
  agents = {{"c"}};
  handle(drains);
  EXPECT_EQ(killed.size(), 1U);
  converge();
  EXPECT_EQ(count_by(host_of), (counts{{"c", 3}}));
}

TEST_F(NumberedTest, AnUnreachableInstanceHoldsItsNumberAndTheUpgrade) {
  deploy("v1");
  converge();
  update(task_with(0), v1::TASK_UNREACHABLE);
  deploy("v2");
  pass(3'600'000);
  EXPECT_THAT(offer(), IsEmpty());
  EXPECT_THAT(killed, IsEmpty());
  EXPECT_THAT(explanation_of("/db"), HasSubstr("unreachable"));
}

TEST_F(NumberedTest, AnInstanceThatIsCutOffWhileItStopsKeepsItsNumber) {
  deploy("v1");
  converge();
  deploy("v2");
  auto last = task_with(2);
  killed.clear();
  update(last, v1::TASK_UNREACHABLE);
  EXPECT_THAT(offer(), IsEmpty());
  deploy("v2", 2);
  deploy("v2", 3);
  EXPECT_THAT(offer(), IsEmpty());
  update(last, v1::TASK_RUNNING);
  EXPECT_TRUE(killed.contains(last));
  update(last, v1::TASK_UNREACHABLE);
  request("DELETE", "/v2/apps/db?force=true");
  killed.erase(last);
  converge();
  EXPECT_THAT(get("/v2/deployments").items(), IsEmpty());
}

TEST_F(NumberedTest, AnInstanceThatReturnsAfterItsReplacementIsKilled) {
  put("/db", "'cmd':'x','numbered':true,'unreachableStrategy':"
             "{'inactiveAfterSeconds':1,'expungeAfterSeconds':100}");
  converge();
  auto first = task_with(0);
  update(first, v1::TASK_UNREACHABLE);
  pass(2'000);
  converge();
  EXPECT_THAT(live_numbers(), ElementsAre(0, 0));
  update(first, v1::TASK_RUNNING);
  EXPECT_THAT(killed, ElementsAre(first));
}

TEST_F(NumberedTest, NoNumberIsEverUsedTwiceWhateverHappens) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937_64 random{seed};
    auto wanted = 0;
    deploy("v0", wanted);
    for (int step = 0; step < 150; ++step) {
      auto choice = random() % 8;
      if (choice == 0) {
        wanted = static_cast<int>(random() % 6);
        deploy("v" + std::to_string(random() % 3), wanted);
      } else if (choice == 1) {
        fail_over();
      } else if (choice <= 3 || tasks.empty()) {
        pass(400'000);
        offer();
      } else {
        auto task
          = std::next(tasks.begin(), std::ptrdiff_t(random() % tasks.size()))
              ->first;
        if (killed.contains(task) || choice == 4)
          update(task, v1::TASK_FAILED);
        else
          report_health(task, choice != 5);
      }
      auto numbers = live_numbers();
      ASSERT_EQ(std::ranges::adjacent_find(numbers), numbers.end());
    }
    pass(400'000);
    for (const auto& entry : std::map{tasks})
      report_health(entry.first, true);
    converge();
    EXPECT_EQ(std::ssize(tasks), wanted);
    EXPECT_THAT(get("/v2/deployments").items(), IsEmpty());
  }
}

TEST_F(NumberedTest, MarathonClientsNeitherSeeNorDropTheNewKeys) {
  put("/db", "'cmd':'x','numbered':true,'files':[{'path':'a','content':'b'}]");
  converge();
  auto plain = get("/v2/apps/db")["app"];
  EXPECT_TRUE(plain["numbered"].is_null());
  EXPECT_TRUE(plain["tasks"].items().at(0)["number"].is_null());
  auto full = get("/v2/apps/db?embed=agora")["app"];
  EXPECT_EQ(to_json(full["tasks"].items().at(0)["number"]), "0");
  for (const auto& sent : {plain, full}) {
    EXPECT_EQ(
      request("PUT", "/v2/apps/db?partialUpdate=false", to_json(sent)).status,
      200);
    EXPECT_THAT(killed, IsEmpty());
  }
  auto refused = request("PUT", "/v2/apps/db", "{'numbered':false}");
  EXPECT_THAT(refused.raw.body, HasSubstr("cannot change `numbered`"));
}

} // namespace
} // namespace agora::service
