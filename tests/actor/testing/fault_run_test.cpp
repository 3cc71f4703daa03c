// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/scheduler_calls.hpp"
#include "actors/testing/fault_run.hpp"
#include "tools/agora/template/scheduler.hpp"

#include <caf/typed_event_based_actor.hpp>
#include <gmock/gmock.h>

#include <set>

namespace agora::simulation {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using v1::scheduler::Event;

struct recorder_state {
  std::set<std::string> stored;
};

using recorder_actor = scheduler_actor::extend<caf::reacts_to<v1::TaskStatus>>;

/// A plain actor that runs tasks, and stores each update after 5 ms.
recorder_actor::behavior_type
record_ends(recorder_actor::stateful_pointer<recorder_state> self,
            const framework_driver_actor& driver, size_t* wanted) {
  return {[=](const Event& event) {
            if (event.has_subscribed())
              self->request(driver, caf::infinite, list_state{})
                .then([self](const state_list& page) {
                  for (const auto& one : page.values)
                    self->state.stored.insert(one.key);
                });
            for (const auto& offer : event.offers().offers()) {
              auto task
                = calls::shell_task(offer, offer.id().value(), "x", 1, 32);
              self->send(driver, *wanted > 0 ? calls::accept(offer, {task})
                                             : calls::decline(offer, 1s));
              *wanted -= *wanted > 0 ? 1 : 0;
            }
            if (!event.update().status().uuid().empty())
              self->delayed_send(self, 5ms, event.update().status());
          },
          [=](const v1::TaskStatus& update) {
            auto key
              = update.task_id().value() + v1::TaskState_Name(update.state());
            self->request(driver, caf::infinite, store_state{key, "", {}})
              .then([=](uint64_t) {
                self->state.stored.insert(key);
                caf::anon_send(driver, calls::acknowledge(update));
              });
          }};
}

template <bool StoresFirst>
struct recorder_workload : workload {
  explicit recorder_workload(test_cluster& given) : cluster(given) {
    driver_options options;
    options.info.set_name("recorder");
    options.explicit_acknowledgements = StoresFirst;
    cluster.add_framework(options, [this](auto& system, auto& driver) {
      return scheduler_actor{system.spawn(record_ends, driver, &wanted)};
    });
  }

  void step(size_t) override {
    ++wanted;
  }

  std::string check() override {
    return {};
  }

  std::string check_done() override {
    auto* state = cluster.state_of<recorder_state, recorder_actor>(0);
    if (state == nullptr || cluster.count_tasks(v1::TASK_FINISHED) == 0)
      return "nothing has run";
    for (const auto& task : cluster.tasks())
      if (task.state == v1::TASK_FINISHED
          && !state->stored.contains(task.id.text() + "TASK_FINISHED"))
        return "an end is not stored";
    return {};
  }

  test_cluster& cluster;
  size_t wanted = 0;
};

TEST(fault_run, catches_an_actor_that_acknowledges_updates_before_it_stores) {
  fault_options options{.longest_outage = 10s, .recovery_limit = 60s};
  auto hasty = run_with_faults<recorder_workload<false>>(options);
  EXPECT_EQ(hasty.problem,
            "not done 60 s after the last repair: an end is not stored");
  options.cluster.seed = hasty.seed;
  EXPECT_TRUE(run_with_faults<recorder_workload<true>>(options).passed);
}

struct adding_workload : workload {
  explicit adding_workload(test_cluster& given,
                           const durable::framework& what = queue_framework())
    : cluster(given), queue(given, what) {
  }

  void step(size_t number) override {
    queue.request("PUT", "/items/" + std::to_string(number),
                  R"({"command": "x", "constraints": ["rack:IS:b"]})");
  }

  std::string check() override {
    for (const auto& task : cluster.tasks())
      if (task.agent != "agent1" && task.agent != "agent3")
        return "a task is in the wrong rack";
    return {};
  }

  std::string check_done() override {
    return queue.get("/items")["done"].number() > 0 ? "" : "nothing is done";
  }

  test_cluster& cluster;
  test_framework queue;
};

TEST(fault_run, a_seed_repeats_its_run_whatever_ran_before) {
  fault_options options{.seeds = 2, .steps = 20};
  auto second = run_with_faults<adding_workload>(options);
  ASSERT_TRUE(second.passed);
  options.cluster.seed = 2;
  auto again = run_with_faults<adding_workload>(options);
  EXPECT_EQ(again.hash, second.hash);
  EXPECT_EQ(again.events, second.events);
  options.cluster.seed = 3;
  EXPECT_NE(run_with_faults<adding_workload>(options).hash, second.hash);
}

TEST(fault_run, each_option_brings_its_faults_and_no_others) {
  const std::vector<std::pair<bool fault_options::*, const char*>> kinds{
    {&fault_options::scheduler_faults, "my-queue-. is (killed|frozen)"},
    {&fault_options::leader_changes, "master.? is killed"},
    {&fault_options::lost_agents, "agent. (is killed|loses power)"},
    {&fault_options::partitions, "is cut off"}};
  for (const auto& chosen : kinds) {
    fault_options options{.seeds = 1, .steps = 4, .longest_outage = 10s};
    for (const auto& kind : kinds)
      options.*kind.first = kind == chosen;
    auto report = run_with_faults<adding_workload>(options);
    EXPECT_TRUE(report.passed);
    for (const auto& kind : kinds) {
      auto seen = testing::Contains(testing::ContainsRegex(kind.second));
      EXPECT_EQ(testing::Value(report.events, seen), kind == chosen)
        << kind.second;
    }
  }
}

struct broken_scheduler : durable::scheduler {
  broken_scheduler(durable::context& given, bool throwing)
    : cluster(given), throws(throwing) {
  }

  void start() override {
    if (cluster.store("key", "that it cannot load") || throws)
      throw std::runtime_error{"oops"};
  }

  void task_ended(const durable::task_report&, durable::task_outcome) override {
  }

  durable::context& cluster;
  bool throws;
};

TEST(fault_run, fails_if_a_scheduler_throws_or_cannot_load) {
  for (auto throws : {false, true}) {
    auto make = [throws](durable::context& cluster) {
      return std::make_unique<broken_scheduler>(cluster, throws);
    };
    auto report = run_with_faults([&](test_cluster& cluster) {
      return std::make_unique<adding_workload>(
        cluster, durable::framework{"broken", "", make});
    });
    EXPECT_THAT(report.problem, HasSubstr("cannot go on"));
    EXPECT_THAT(report.problem, HasSubstr(throws ? "oops" : "read its key"));
  }
}

TEST(fault_run, reports_a_request_within_a_condition) {
  struct nesting_workload : adding_workload {
    using adding_workload::adding_workload;

    void step(size_t) override {
      auto is_done = [this] {
        return check_done().empty();
      };
      EXPECT_TRUE(cluster.run_until(is_done, 1s));
    }
  };
  EXPECT_THAT(run_with_faults<nesting_workload>().problem,
              HasSubstr("exception: a request lets time pass"));
}

TEST(fault_run, does_not_pass_without_testing_anything) {
  EXPECT_FALSE(run_with_faults<adding_workload>({.seeds = 0}).passed);
  EXPECT_FALSE(run_with_faults<adding_workload>({.steps = 0}).passed);
  auto nothing = [](test_cluster&) {
    return nullptr;
  };
  EXPECT_EQ(run_with_faults(nothing).problem,
            "the workload has added no framework");
}

struct answering_scheduler : durable::scheduler {
  explicit answering_scheduler(const durable::response& given) : answer(given) {
  }

  std::vector<durable::route> routes() override {
    auto show = [this](const durable::request&) {
      return answer;
    };
    return {{"GET", "/answer", "show", show}};
  }

  void task_ended(const durable::task_report&, durable::task_outcome) override {
  }

  const durable::response& answer;
};

TEST(durable_responses, cannot_corrupt_their_connection) {
  durable::response answer;
  auto make = [&answer](durable::context&) {
    return std::make_unique<answering_scheduler>(answer);
  };
  test_cluster cluster{test_cluster_options{}};
  test_framework api{cluster, {"answering", "", make}};
  auto sent = [&](durable::response given) {
    answer = std::move(given);
    return api.request("GET", "/answer");
  };
  EXPECT_EQ(sent({200, "a", {{"A", std::string(4096, 'a')}}}).body, "a");
  EXPECT_EQ(sent({204, "a"}).body, "");
  EXPECT_EQ(sent({304, "a"}).body, "");
  EXPECT_EQ(sent({200, "a", {{"Transfer-Encoding", "chunked"}}}).status, 500);
  EXPECT_EQ(sent({200, "a", {{"A", std::string(4097, 'a')}}}).status, 500);
  EXPECT_EQ(sent({200, "a", {{"A", "a\r\nB: b"}}}).status, 500);
}

} // namespace
} // namespace agora::simulation
