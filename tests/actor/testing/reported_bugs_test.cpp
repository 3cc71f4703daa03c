// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// Public bug reports of other schedulers, tried on the generated queue.
#include "actors/testing/test_framework.hpp"
#include "tools/agora/template/scheduler.hpp"

#include <gtest/gtest.h>

namespace agora::simulation {
namespace {

using namespace std::chrono_literals;

struct reported_bugs : testing::Test {
  reported_bugs() {
    cluster.script([this](const launched_task& task) {
      started.push_back(task.task.text());
      return task_behavior::hangs();
    });
    cluster.run_for(5s);
  }

  void put(const std::string& id, const std::string& hosts = "agent0") {
    const json_object item{
      {"command", "work"},
      {"constraints", json_array{"hostname:LIKE:" + hosts}}};
    EXPECT_EQ(queue.request("PUT", "/items/" + id, to_json(item)).status, 201);
  }

  /// The item's state and attempts, after some time.
  std::string after(test_cluster::duration time, const std::string& id = "a") {
    cluster.run_for(time);
    auto item = queue.get("/items/" + id);
    return item["state"].text() + " " + to_json(item["attempts"]);
  }

  void run_item(const std::string& id = "a") {
    put(id);
    EXPECT_EQ(after(2s, id), "running 1");
  }

  void fail_over() {
    auto old = queue.active().value();
    cluster.crash_framework(old);
    cluster.run_for(1s);
    cluster.restart_framework(old);
    cluster.run_for(1s);
  }

  void without_schedulers(const std::function<void()>& meanwhile) {
    cluster.crash_framework(0);
    cluster.crash_framework(1);
    meanwhile();
    cluster.restart_framework(0);
    cluster.restart_framework(1);
  }

  bool runs(size_t start) {
    return cluster.task(started.at(start)).value().runs;
  }

  /// In how many milliseconds of a minute an offer is outstanding.
  int offered_time() {
    int count = 0;
    for (int i = 0; i < 60'000; ++i) {
      cluster.run_for(1ms);
      count += cluster.offers().empty() ? 0 : 1;
    }
    return count;
  }

  test_cluster cluster;
  test_framework queue{cluster, queue_framework()};
  std::vector<std::string> started;
};

// https://github.com/d2iq-archive/marathon/issues/1553
TEST_F(reported_bugs, a_scheduler_that_leads_again_has_no_stale_state) {
  auto first = queue.active().value();
  cluster.cut_off_framework(first);
  cluster.run_for(10s);
  run_item();
  cluster.reconnect_framework(first);
  cluster.run_for(30s);
  fail_over();
  EXPECT_EQ(queue.active(), first);
  EXPECT_EQ(after(1min), "running 1");
  EXPECT_TRUE(runs(0));
}

// https://github.com/d2iq-archive/marathon/issues/1063
TEST_F(reported_bugs, a_standby_that_is_older_than_the_framework_keeps_its_id) {
  run_item("a");
  fail_over();
  run_item("b");
  EXPECT_EQ(cluster.tasks().at(0).framework, cluster.tasks().at(1).framework);
}

// https://github.com/d2iq-archive/marathon/issues/1047
TEST_F(reported_bugs, a_crash_at_any_point_of_a_launch_leaves_no_staged_task) {
  for (size_t i = 0; i < 30; ++i) {
    auto id = std::to_string(i);
    put(id);
    cluster.run_for(i * 400us);
    fail_over();
    EXPECT_TRUE(after(10s, id).starts_with("running")) << id;
    ASSERT_EQ(started.size(), i + 1);
  }
}

// https://github.com/d2iq-archive/marathon/issues/787
TEST_F(reported_bugs, a_deposed_scheduler_keeps_no_offers) {
  put("a", "agent3");
  cluster.run_for(2s);
  cluster.cut_off_framework(queue.active().value());
  cluster.add_agent("cpus:1;mem:128");
  cluster.run_for(2s);
  EXPECT_FALSE(cluster.offers().empty());
  EXPECT_EQ(after(8s), "running 1");
  EXPECT_TRUE(cluster.offers().empty());
}

// https://github.com/mesosphere-backup/sssp/issues/8
TEST_F(reported_bugs, offers_that_do_not_fit_are_declined) {
  put("a", "nowhere");
  EXPECT_LT(offered_time(), 100);
  EXPECT_EQ(after(0s), "waiting 1");
  run_item("b");
}

// https://github.com/d2iq-archive/marathon/issues/3991
TEST_F(reported_bugs, an_idle_scheduler_gets_no_offers_even_from_a_new_master) {
  run_item();
  cluster.crash_master();
  cluster.start_master();
  cluster.run_for(10s);
  cluster.add_agent("cpus:1;mem:128");
  EXPECT_EQ(offered_time(), 0);
  run_item("b");
}

// https://github.com/d2iq-archive/kubernetes-mesos/issues/466
TEST_F(reported_bugs, a_restart_of_all_schedulers_kills_no_task) {
  run_item();
  without_schedulers([this] {
    cluster.crash_master();
    cluster.start_master();
  });
  EXPECT_EQ(after(5min), "running 1");
  EXPECT_TRUE(runs(0));
}

// https://github.com/hashicorp/nomad/issues/4299
TEST_F(reported_bugs, finished_work_does_not_run_again_hours_later) {
  run_item();
  without_schedulers([this] {
    EXPECT_TRUE(cluster.end_task(started.at(0)));
    cluster.run_for(1s);
    cluster.power_off_agent(0);
    cluster.run_for(2h);
  });
  EXPECT_EQ(after(1min), "done 1");
  cluster.start_agent(0);
  fail_over();
  EXPECT_EQ(after(1min), "done 1");
  EXPECT_EQ(started.size(), 1u);
}

// https://github.com/hashicorp/nomad/issues/1050
TEST_F(reported_bugs, the_work_of_a_lost_agent_is_replaced_once) {
  put("a", "agent[03]");
  EXPECT_EQ(after(2s), "running 1");
  cluster.cut_off_agent(0);
  cluster.add_agent("cpus:1;mem:128");
  // A takeover must not begin the wait for the agent anew.
  for (int i = 0; i < 8; ++i) {
    cluster.run_for(20s);
    fail_over();
  }
  EXPECT_EQ(after(0s), "running 2");
  without_schedulers([this] {
    cluster.reconnect_agent(0);
    cluster.run_for(1min);
  });
  EXPECT_EQ(after(1min), "running 2");
  EXPECT_EQ(started.size(), 2u);
  EXPECT_FALSE(runs(0));
}

// https://github.com/hashicorp/nomad/issues/12680
TEST_F(reported_bugs, a_task_that_returns_in_time_gets_no_replacement) {
  run_item();
  cluster.cut_off_agent(0);
  cluster.run_for(90s);
  EXPECT_EQ(cluster.count_tasks(v1::TASK_UNREACHABLE), 1u);
  cluster.reconnect_agent(0);
  EXPECT_EQ(after(5min), "running 1");
  EXPECT_EQ(cluster.tasks().size(), 1u);
}

// https://github.com/d2iq-archive/kubernetes-mesos/issues/426
TEST_F(reported_bugs, killing_a_task_of_a_lost_agent_ends_no_scheduler) {
  run_item();
  auto active = queue.active();
  cluster.cut_off_agent(0);
  cluster.run_for(90s);
  EXPECT_EQ(queue.request("DELETE", "/items/a").status, 204);
  cluster.run_for(5min);
  cluster.reconnect_agent(0);
  cluster.run_for(1min);
  EXPECT_FALSE(runs(0));
  EXPECT_EQ(queue.active(), active);
}

} // namespace
} // namespace agora::simulation
