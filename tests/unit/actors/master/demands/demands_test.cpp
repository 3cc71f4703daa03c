// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/master/demand_fixture.hpp"

namespace agora::test {

namespace {

using testing::HasSubstr;

TEST_F(DemandTest, ItsRoomIsOfferedWhileOffersAreSuppressed) {
  attach();
  auto framework = join();
  demand(framework, "cpus:1;mem:64", "count: 2");
  auto offer = offer_of(framework);
  EXPECT_EQ(offer.demand(), "d");
  EXPECT_EQ(offer.demand_tasks(), 2U);
  EXPECT_FALSE(offer.borrowed());
  EXPECT_EQ(last_status(framework).state(), v1::DemandStatus::OFFERED);
}

TEST_F(DemandTest, ABadOneIsRefusedWithItsReasonAndReplacesTheOld) {
  auto framework = join();
  for (const auto& [fields, reason] : std::map<std::string, std::string>{
         {"role: 'other'", "does not have the role"},
         {"priority: 1001", "priority"},
         {"label: 'a\\033'", "control"},
         {"count: 257 all_or_none: true", "256"},
         {"constraints { field: 'a' }", "kind"},
         {"constraints { field: 'a' kind: MAX_PER }", "number"},
         {"constraints { field: 'a' kind: LIKE value: '(' }", "pattern"}}) {
    demand(framework, "cpus:1");
    demand(framework, "cpus:1", fields);
    EXPECT_EQ(last_status(framework).state(), v1::DemandStatus::REFUSED);
    EXPECT_THAT(last_status(framework).message(), HasSubstr(reason));
    EXPECT_EQ(ask("get_demands {}").demands().demands_size(), 0);
  }
}

TEST_F(DemandTest, AFrameworkHasAtMostAThousand) {
  auto framework = join();
  auto what = call_of(call::SET_DEMANDS, framework.id);
  for (int i = 0; i <= 1000; ++i)
    (*what.mutable_set_demands()->add_demands() = demand_of("cpus:1"))
      .set_name(std::to_string(i));
  bench.hold_allocator = true;
  bench.call(framework.session, what);
  EXPECT_EQ(last_status(framework).name(), "1000");
  EXPECT_EQ(ask("get_demands {}").demands().demands_size(), 1000);
}

TEST_F(DemandTest, ItIsExplainedAndEndsWithItsSubscription) {
  attach();
  auto framework = join();
  demand(framework, "cpus:64");
  auto explained = ask("explain_framework { framework_id { value: '"
                       + framework.id + "' } }")
                     .explanation();
  ASSERT_EQ(explained.demands_size(), 1);
  EXPECT_EQ(explained.demands(0).status().state(),
            v1::DemandStatus::NEVER_FITS);
  framework = join("*", framework.id);
  attach("large", "cpus:64;mem:64");
  EXPECT_TRUE(offers_of(framework).empty());
  demand(framework, "cpus:65");
  bench.lose(framework.session);
  EXPECT_EQ(ask("get_demands {}").demands().demands_size(), 0);
}

TEST_F(DemandTest, ConstraintsCountPeersAndItsOwnTasksByNumericAttributes) {
  for (int i = 0; i < 6; ++i) {
    auto hello = attach_message("a" + std::to_string(i), 1, "cpus:4;mem:64");
    auto& rack = *hello.mutable_attach()->mutable_info()->add_attributes();
    rack.set_name("rack");
    rack.set_type(v1::Value::SCALAR);
    rack.mutable_scalar()->set_value(i % 3);
    bench.from_agent(bench.open(), hello);
  }
  auto framework = join();
  demand(framework, "cpus:1",
         "count: 5 constraints { field: 'rack' kind: UNIQUE peers { key: '0' "
         "value: 1 } }");
  std::map<double, uint32_t> by_rack;
  for (const auto& offer : offers_of(framework))
    by_rack[offer.attributes(0).scalar().value()] += offer.demand_tasks();
  EXPECT_EQ(by_rack, (std::map<double, uint32_t>{{1, 1}, {2, 1}}));
}

TEST_F(DemandTest, GroupsAndReplicasOutweighAnEmptierAgent) {
  auto large = attach("large", "cpus:64;mem:64");
  auto small = attach("small", "cpus:4;mem:64");
  auto first = join();
  demand(first, "cpus:1");
  auto emptiest = offer_of(first);
  ASSERT_EQ(emptiest.agent_id().value(), large.id);
  for (const auto& peer_at :
       {"field: '@agent' peers { key: '" + large.id,
        "field: 'hostname' peers { key: '" + emptiest.hostname()}) {
    auto framework = join();
    demand(framework, "cpus:1",
           "constraints { kind: GROUP_BY " + peer_at + "' value: 1 } }");
    EXPECT_EQ(offer_of(framework).agent_id().value(), small.id) << peer_at;
  }
}

TEST_F(DemandTest, AgentsThatLackAFeatureOrAreExcludedAreNotOffered) {
  auto hello = attach_message("plain", 1, "cpus:4;mem:64");
  auto& support = *hello.mutable_attach()->mutable_isolation();
  support.set_mode("none");
  (*support.mutable_missing())["images"] = "it is not root";
  bench.from_agent(bench.open(), hello);
  auto excluded = attach("excluded");
  attach("good");
  auto framework = join();
  demand(framework, "cpus:4",
         "count: 3 needs { features: 'images' } excluded_agents { value: '"
           + excluded.id + "' }");
  EXPECT_EQ(offer_of(framework).hostname(), "host-good");
}

TEST_F(DemandTest, APolicyCapsThePriorityOfWaitingDemandsAndOfTasks) {
  auto framework = join("team/a");
  demand(framework, "cpus:1", "priority: 6");
  EXPECT_EQ(error_of("change_policy { fields: 'max_priority' policy { role: "
                     "'team' max_priority: 5 } }"),
            "");
  EXPECT_THAT(last_status(framework).message(), HasSubstr("up to 5"));
  auto task = command_task("t", attach().id, "cpus:1");
  task.mutable_preemptible()->set_priority(6);
  demand(framework, "cpus:1", "priority: 5");
  serve(framework, accept_all(framework, {task}));
  EXPECT_THAT(refusal(framework), HasSubstr("up to 5"));
}

TEST_F(DemandTest, ABorrowedOfferTakesNothingThatPreemptionCannotFree) {
  auto agent = attach();
  auto framework = join("db");
  auto borrow = [&] {
    bench.advance(10s);
    demand(framework, "cpus:4;mem:512", "preemptible: true");
    EXPECT_TRUE(offer_of(framework).borrowed());
  };
  borrow();
  serve(framework, accept_all(framework, {command_task("t", agent.id)}));
  EXPECT_THAT(refusal(framework), HasSubstr("only a preemptible task"));
  borrow();
  auto task = executor_task("t", agent.id, "e");
  task.mutable_preemptible();
  serve(framework, accept_all(framework, {task}));
  EXPECT_THAT(refusal(framework), HasSubstr("custom executor"));
  borrow();
  accept(framework, {named("r", operation::RESERVE, reserved("db", "cpus:1"))});
  EXPECT_THAT(outcomes(framework).at(0), HasSubstr("for tasks only"));
}

} // namespace

} // namespace agora::test
