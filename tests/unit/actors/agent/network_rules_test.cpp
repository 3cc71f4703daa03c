// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/words.hpp"
#include "tests/support/network_updates.hpp"

#include <gtest/gtest.h>

#include <random>

namespace agora::network {

namespace {

/// The kernel's sets. Like nft, it refuses a missing or a duplicate key.
struct fake_sets {
  void load(const std::string& script) {
    std::vector<std::string> command;
    for (const auto& line : split_words(script, "\n")) {
      if (line.starts_with("delete table"))
        values.clear();
      if (!line.ends_with(',')) {
        command = split_words(line);
        continue;
      }
      auto parts = split_words(line, ":,");
      auto key = command.at(4) + " " + join_words(split_words(parts[0]));
      EXPECT_TRUE(command[0] == "add" ? values.emplace(key, parts.back()).second
                                      : values.erase(key) == 1)
        << line;
    }
  }

  std::string find(const std::string& key) const {
    return values.contains(key) ? values.at(key) : "";
  }

  /// As the chains mark_target and admit decide.
  bool admits(ipv4 from, ipv4 to) const {
    auto mark = find("guarded " + ipv4_text(to));
    if (!values.contains("allowed " + ipv4_text(from) + " ." + mark))
      mark = find("tenants " + ipv4_text(from));
    return values.contains("admitted " + ipv4_text(to) + " ." + mark);
  }

  std::map<std::string, std::string> values;
};

class random_network {
public:
  explicit random_network(uint32_t seed) : random_(seed) {
    machine.receive(empty_snapshot(3));
    machine.set_facts(own_facts(), {});
  }

  void change() {
    auto index = below(6);
    const identity who{index < 3 ? "" : "b", "/g/" + std::to_string(index % 3)};
    auto member = own_member(who, below(5));
    PeerProblem silent;
    silent.set_agent_id("a" + std::to_string(1 + below(3)));
    switch (below(5)) {
      case 0:
        return machine.add_member(member);
      case 1:
        machine.remove_member(member, {});
        return;
      case 2:
        machine.set_peer_problems({silent});
        return;
      default:
        return publish(who, index);
    }
  }

  network_machine machine;

private:
  uint32_t below(uint32_t limit) {
    return random_() % limit;
  }

  /// Its instance on this agent may have given its address to another task.
  void publish(const identity& who, uint32_t index) {
    Update update;
    auto& service = add_service(
      update, who, below(5) == 0 ? 0 : 10 + index,
      {task_address(0, index), task_address(1, index), task_address(2, index)});
    for (auto& one : *service.mutable_instances()) {
      one.set_is_ready(below(3) > 0);
      one.add_ports(below(3));
    }
    if (below(2) == 0)
      service.mutable_record()->mutable_policy()->add_allow(
        std::array{"*", "/g/0", "b:/g", ":/g/1"}.at(below(4)));
    if (below(2) == 0) {
      auto& vip = *service.mutable_record()->add_vips();
      vip.set_address(1);
      vip.set_port(80 + below(2));
    }
    machine.receive(update);
  }

  std::mt19937 random_;
};

void expect_policy(const rule_inputs& inputs, const fake_sets& kernel) {
  for (const auto& [from, client] : inputs.members)
    for (const auto& [to, server] : inputs.members) {
      auto name = identity_of(server.identity());
      const auto* service = inputs.view.find(name);
      auto may
        = may_reach(identity_of(client.identity()), name,
                    service != nullptr ? service->record() : ServiceRecord{});
      auto is_listed
        = service != nullptr && service->instances(0).address() == to;
      if (!may || is_listed) {
        EXPECT_EQ(kernel.admits(from, to), may);
      }
    }
}

TEST(NetworkRulesTest, ChangesAddUpToAWholePlanAndKeepThePolicy) {
  for (uint32_t seed = 1; seed <= 40 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    random_network world{seed};
    fake_sets kernel;
    for (int step = 0; step < 60 && !HasFailure(); ++step) {
      for (int i = 0; i <= step % 3; ++i)
        world.change();
      auto plan = world.machine.plan();
      kernel.load(plan.rules.script);
      world.machine.applied(plan, "");
      fake_sets whole;
      whole.load(
        rule_planner{*plan.layout}.plan(world.machine.inputs(), {}).script);
      EXPECT_EQ(kernel.values, whole.values);
      expect_policy(world.machine.inputs(), kernel);
    }
  }
}

TEST(NetworkRulesTest, TwoOwnersMayWantOneKey) {
  element_table table;
  fake_sets kernel;
  table.assign("old", {{"guarded", "key", "1"}});
  table.assign("new", {{"guarded", "key", "2"}});
  kernel.load(table.take_script("t"));
  EXPECT_EQ(kernel.find("guarded key"), " 2");
  table.assign("old", {});
  EXPECT_EQ(table.take_script("t"), "");
}

TEST(NetworkRulesTest, CanariesGetTheirPercentOfTheSlots) {
  Update update;
  auto& service = add_service(update, {}, 3, {1, 2, 3, 4});
  service.mutable_instances(0)->set_is_canary(true);
  for (const uint32_t percent : {0, 1, 33, 100}) {
    service.mutable_record()->set_canary_percent(percent);
    auto slots = plan_slots(service, address_plan{{}}, {});
    const size_t canary = std::ranges::count(slots, 1U, &Instance::address);
    EXPECT_FALSE(slots.empty());
    EXPECT_EQ(canary * 100, slots.size() * percent);
  }
}

TEST(NetworkRulesTest, SilentMachinesServeOnlyIfNoOtherIsLeft) {
  Update update;
  const address_plan plan{{}};
  const auto& service
    = add_service(update, {}, 3, {task_address(1, 0), task_address(2, 0)});
  std::set silent{plan.subnet_at(1).first};
  EXPECT_EQ(plan_slots(service, plan, silent),
            std::vector{&service.instances(1)});
  silent.insert(plan.subnet_at(2).first);
  EXPECT_EQ(plan_slots(service, plan, silent).size(), 2U);
}

} // namespace

} // namespace agora::network
