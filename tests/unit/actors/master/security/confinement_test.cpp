// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/framework_names.hpp"
#include "actors/master/access/launch_access.hpp"
#include "runtime/validation/policy_fields.hpp"
#include "storage/cluster/access/task_policies.hpp"
#include "tests/unit/actors/master/master_fixture.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

namespace agora::test {

namespace {

using testing::HasSubstr;

class ConfinementTest : public master_test {
protected:
  ConfinementTest() : root(subscribe()) {
    bench.call(root.session, parse<call>("type: SUPPRESS"));
    create("alpha");
    create("bravo");
  }

  template <class Message>
  static Message parse(const std::string& text) {
    Message made;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &made));
    return made;
  }

  /// @returns the limit of disk that the tenant then has.
  int64_t create(const std::string& name, int disk = 20, bool force = false) {
    auto made = parse<call>(
      "type: SET_CHILD set_child {child {name: '" + name + "' role: '" + name
      + "' tenancy {limits {key: 'mem' value: 500} limits "
        "{key: 'disk' value: "
      + std::to_string(disk) + "}}}}");
    made.mutable_set_child()->set_force(force);
    bench.call(root.session, made);
    EXPECT_EQ(tenant_of(bench.state(), name + "/x"), name);
    return bench.state().roles().at(name).limits.at("disk") / 1000;
  }

  /// @returns the error.
  std::string change(const std::string& role, const std::string& field,
                     const std::string& value) {
    return bench
      .ask(parse<session::ToolRequest>(
        "change_policy {fields: '" + field + "' policy {role: '" + role + "' "
        + (value.empty() ? "" : field + ": " + value) + "}}"))
      .error()
      .text();
  }

  size_t exemptions(const std::string& role) const {
    return exemptions_of(effective_policy(bench.state(), role)).size();
  }

  peer subscribe_in(const std::string& role, const std::string& key = {}) {
    session::SchedulerToMaster body;
    auto& made = *body.add_calls() = subscribe_call();
    made.mutable_subscribe()->mutable_framework_info()->clear_roles();
    made.mutable_subscribe()->mutable_framework_info()->add_roles(role);
    body.set_key(key);
    auto session = bench.open();
    bench.from_scheduler(session, body);
    read(session);
    return {session,
            all_events[session].at(0).subscribed().framework_id().value()};
  }

  /// @param uses Each with its MiB.
  void report_disk(const peer& agent,
                   const std::map<std::string, uint64_t>& uses) {
    session::AgentMessage report;
    report.mutable_unrequested_disk();
    for (const auto& [text, mib] : uses) {
      auto& use = *report.mutable_unrequested_disk()->add_uses()
        = parse<session::UnrequestedDisk::Use>("role: 'alpha' " + text);
      use.set_bytes(mib << 20U);
    }
    bench.advance(1s);
    bench.from_agent(agent.session, report);
  }

  /// Whether alpha may create a volume of 10 MiB.
  bool has_room() {
    return !bench.machine().context().disk_quota.check_volumes(
      bench.state(), {{}, "alpha", {}, 10'000});
  }

  std::string reclaimed(const peer& agent) {
    std::string names;
    for (const auto& got : bench.take_agent(agent.session))
      for (const auto& use : got.reclaim_disk().uses())
        names += use.container() + use.retained() + use.ended() + ";";
    return names;
  }

  static principal_ptr operator_of(const std::string& role) {
    return std::make_shared<session::Principal>(
      parse<session::Principal>("level: OPERATOR role: '" + role + "'"));
  }

  peer root;
};

TEST_F(ConfinementTest, ReplacesWhatTheFrameworkHasSent) {
  const cluster_authority authority{cluster_key::generate({}), nullptr, {}};
  const framework_record framework{};
  auto task = command_task("t", "", "mem:32");
  *task.mutable_confinement()
    = parse<v1::Confinement>("tenant: 'bravo' host_tmp: true");
  const launch_screen screen{bench.state(), &authority, operator_of("alpha"),
                             framework, "alpha/x"};
  ASSERT_FALSE(screen.screen(task, nullptr));
  EXPECT_EQ(task.confinement().tenant(), "alpha");
  EXPECT_FALSE(task.confinement().host_tmp());
  EXPECT_TRUE(task.confinement().caps_memory());
  const launch_screen plain{bench.state(), nullptr, {}, framework, "other"};
  ASSERT_FALSE(plain.screen(task, nullptr));
  EXPECT_FALSE(task.has_confinement());
}

TEST_F(ConfinementTest, InheritsEachSwitchWhileItIsUnset) {
  ASSERT_EQ(change("alpha", "bursting", "true"), "");
  ASSERT_EQ(change("alpha/x", "hosts", "'*.x.example'"), "");
  EXPECT_EQ(exemptions("alpha/x"), 1U);
  change("alpha/x", "bursting", "false");
  EXPECT_EQ(exemptions("alpha/x/y"), 0U);
  change("alpha/x", "bursting", "");
  EXPECT_EQ(exemptions("alpha/x/y"), 1U);
  EXPECT_EQ(exemptions("bravo"), 0U);
}

TEST_F(ConfinementTest, RefusesMalformedChanges) {
  for (const auto* host : {"'*'", "'*.'", "'A.example'", "'a..b'", "'a.*.b'"})
    EXPECT_THAT(change("alpha", "hosts", host), HasSubstr("must be NAME"));
  EXPECT_THAT(change("alpha", "certificates", "'../a'"), HasSubstr("a file's"));
  EXPECT_THAT(change("alpha", "privileged", "true"), HasSubstr("together"));
  EXPECT_THAT(change("alpha", "from_upgrade", "true"), HasSubstr("no setting"));
  EXPECT_THAT(change("alpha", "host_tmp", "true"), HasSubstr("--secure"));
}

TEST_F(ConfinementTest, AGrowingTaskDisplacesSandboxesButNoRetainedVolume) {
  auto first = attach("a1");
  launch(subscribe_in("alpha"), "t");
  auto second = attach("a2");
  report_disk(second,
              {{"retained: '1'", 6}, {"retained: '2'", 6}, {"ended: 'e'", 6}});
  report_disk(first, {{"container: 'runaway'", 21}});
  EXPECT_EQ(reclaimed(first), "runaway;");
  EXPECT_EQ(reclaimed(second), "");
  report_disk(first, {{"container: 'c'", 7}});
  EXPECT_EQ(reclaimed(first), "");
  EXPECT_EQ(reclaimed(second), "e;");
  report_disk(first, {{"container: 'c'", 9}});
  EXPECT_EQ(reclaimed(first), "c;");
  EXPECT_EQ(reclaimed(second), "");
  change("alpha", "bursting", "true");
  report_disk(first, {{"container: 'c'", 100}});
  EXPECT_EQ(reclaimed(first), "");
}

TEST_F(ConfinementTest, ATaskThatHasNotGrownKeepsItsRoom) {
  auto agent = attach("a1");
  launch(subscribe_in("alpha"), "t");
  report_disk(agent, {{"container: 'c'", 10}});
  report_disk(agent, {{"container: 'c'", 10},
                      {"container: 'new'", 5},
                      {"retained: '1'", 6},
                      {"retained: '2'", 6}});
  EXPECT_EQ(reclaimed(agent), "new;");
}

TEST_F(ConfinementTest, OnlyAPurgeDeletesARetainedVolume) {
  auto agent = attach("a1");
  change("alpha", "bursting", "true");
  report_disk(agent, {{"retained: '1'", 30}});
  change("alpha", "bursting", "false");
  create("alpha", 5, true);
  report_disk(agent, {{"retained: '1'", 30}, {"retained: '2'", 30}});
  auto purge = [&](const std::string& role) {
    return bench.ask(parse<session::ToolRequest>(
      "purge_retained {role: '" + role + "' names: '" + agent.id + "/2'}"));
  };
  EXPECT_TRUE(purge("bravo").has_error());
  EXPECT_EQ(reclaimed(agent), "");
  EXPECT_TRUE(purge("alpha").has_done());
  EXPECT_EQ(reclaimed(agent), "2;");
}

TEST_F(ConfinementTest, RetainedVolumesThatNoQuotaCountsAreListedToo) {
  report_disk(attach("a1"), {{"retained: '1'", 0}});
  change("alpha", "bursting", "true");
  report_disk(attach("a2"), {{"retained: '2'", 30}});
  bench.restart();
  auto listed = bench.ask(parse<session::ToolRequest>("get_retained {}"));
  EXPECT_EQ(listed.retained().volumes_size(), 2);
  EXPECT_TRUE(has_room());
}

TEST_F(ConfinementTest, RetainedVolumesKeepOutNewOnesButCanBeRestored) {
  auto agent = attach("a1");
  auto fits = [&](const char* role, int64_t mib,
                  std::vector<std::string> restored = {}) {
    const auto& context = bench.machine().context();
    return !context.disk_quota.check_volumes(
      bench.state(),
      {agent_id{agent.id}, role, std::move(restored), mib * 1000});
  };
  report_disk(agent, {{"retained: '1' volume: 'v'", 14}});
  EXPECT_TRUE(fits("alpha/x", 6));
  EXPECT_FALSE(fits("alpha/x", 7));
  EXPECT_TRUE(fits("bravo", 20));
  EXPECT_TRUE(fits("alpha", 20, {"v", "too small to count"}));
  report_disk(agent,
              {{"retained: '1' volume: 'v'", 14}, {"retained: '2'", 30}});
  EXPECT_TRUE(fits("alpha", 20, {"v"}));
  EXPECT_FALSE(fits("alpha", 0, {"v", "new"}));
  report_disk(agent, {{"retained: '1' volume: 'v'", 1}, {"retained: '2'", 41}});
  EXPECT_FALSE(fits("alpha", 20, {"v"}));
}

TEST_F(ConfinementTest, RetainedVolumesCountWhileTheirAgentIsAway) {
  auto other = attach("other");
  for (const std::string end : {"expiry", "purge", "gone"}) {
    SCOPED_TRACE(end);
    auto agent = attach(end);
    report_disk(agent, {{"retained: '1'", 14}, {"ended: 'e'", 2}});
    bench.lose(agent.session);
    report_disk(other, {});
    EXPECT_EQ(bench.machine().context().disk_quota.sums(bench.state())["alpha"],
              14U << 20U);
    auto purge = parse<session::ToolRequest>(
      "purge_retained {role: 'alpha' names: '" + agent.id + "/1'}");
    EXPECT_THAT(bench.ask(purge).error().text(), HasSubstr("until it returns"));
    EXPECT_FALSE(has_room());
    agent = attach(end, "cpus:4;mem:1024", 2);
    EXPECT_FALSE(has_room());
    if (end == "expiry")
      report_disk(agent, {});
    else if (end == "purge")
      bench.ask(purge);
    else
      bench.ask(parse<session::ToolRequest>(
        "mark_agent_gone {force: true agent_id {value: '" + agent.id + "'}}"));
    EXPECT_TRUE(has_room());
  }
}

TEST_F(ConfinementTest, RetainedVolumesCountAfterAFailover) {
  auto agent = attach("a1");
  report_disk(agent, {{"retained: '1'", 14}});
  bench.hold_log = true;
  report_disk(agent, {{"retained: '1'", 14}, {"ended: 'e'", 1}});
  EXPECT_EQ(bench.uncommitted(), 0U);
  bench.hold_log = false;
  bench.restart();
  EXPECT_FALSE(has_room());
  report_disk(attach("a1", "cpus:4;mem:1024", 2), {});
  bench.restart();
  EXPECT_TRUE(has_room());
}

TEST_F(ConfinementTest, ALimitBelowTheUnrequestedDiskNeedsForce) {
  report_disk(attach("a1"), {{"retained: '1'", 6}});
  EXPECT_EQ(create("alpha", 6), 6);
  EXPECT_EQ(create("alpha", 5), 6);
  EXPECT_EQ(create("bravo", 5), 5);
  EXPECT_EQ(create("alpha", 5, true), 5);
}

TEST_F(ConfinementTest, EachTenantHasKeysOfItsOwn) {
  auto key_in = [&](const std::string& role) {
    return stored_key(bench.state(), operator_of(role), "k",
                      parse<v1::FrameworkInfo>("roles: '" + role + "'"));
  };
  EXPECT_EQ(key_in("other"), "k");
  EXPECT_NE(key_in("alpha"), key_in("bravo"));
  EXPECT_EQ(plain_key(key_in("alpha")), "k");
  EXPECT_TRUE(check_chosen_names(bench.state(), {}, key_in("alpha"), {}));
  subscribe_in("alpha", "k");
  EXPECT_EQ(key_in("alpha"), "k");
  EXPECT_NE(key_in("bravo"), "k");
}

} // namespace

} // namespace agora::test
