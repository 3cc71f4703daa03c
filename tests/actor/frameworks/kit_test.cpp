// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// The kit without the service framework.
#include "actors/frameworks/kit/api_frontend.hpp"
#include "actors/testing/test_cluster.hpp"
#include "runtime/messaging/tcp_socket.hpp"
#include "tests/actor/frameworks/counter_scheduler.hpp"
#include "tests/support/recorded_reply.hpp"

#include <caf/send.hpp>
#include <gmock/gmock.h>

#include <future>

namespace agora::counter {

namespace {

using namespace std::chrono_literals;

class KitHostTest : public testing::Test {
protected:
  size_t start(decltype(kit::host_options::make) make = make_counter) {
    const kit::node_description node{"counter", "", "test", ""};
    kit::host_options options{node, kit::host_driver_options("counter", node),
                              std::move(make)};
    options.follows_clock = follows_clock;
    options.clock = [this] {
      return wall_time{} + 24h + cluster.passed() + step;
    };
    // There is no HTTP here: a standby answers 503.
    options.driver.info.clear_webui_url();
    auto number = cluster.add_framework(
      options.driver, [options](auto& system, const auto& driver) {
        return scheduler_actor{kit::spawn_host(system, driver, options)};
      });
    cluster.run_for(3s);
    return number;
  }

  http_response ask(size_t scheduler, const char* method, const char* target) {
    auto reply = std::make_shared<recorded_reply>();
    caf::anon_send(
      caf::actor_cast<kit::host_actor>(cluster.scheduler_of(scheduler)),
      kit::api_request{{method, target, {}, {}, {}}, reply});
    cluster.run_for(500ms);
    return reply->response;
  }

  bool follows_clock = false;
  std::chrono::seconds step{0};
  simulation::test_cluster cluster;
};

TEST_F(KitHostTest, WakesTheMachineAtItsDeadline) {
  EXPECT_EQ(ask(start(), "POST", "/runs").body, "1");
  cluster.run_for(1s);
  EXPECT_TRUE(cluster.tasks().empty());
  cluster.run_for(2s);
  EXPECT_EQ(cluster.tasks().size(), 1U);
}

TEST_F(KitHostTest, DeadlinesFollowStepsOfTheWallClock) {
  follows_clock = true;
  ask(start(), "POST", "/runs");
  step = -1h;
  cluster.run_for(10s);
  EXPECT_TRUE(cluster.tasks().empty());
  step = 0s;
  cluster.run_for(2s);
  EXPECT_EQ(cluster.tasks().size(), 1U);
}

TEST_F(KitHostTest, StandbyFinishesWhatWasAcknowledged) {
  auto first = start();
  auto second = start();
  EXPECT_EQ(ask(second, "POST", "/runs").status, 503);
  EXPECT_EQ(ask(first, "POST", "/runs").body, "1");
  cluster.run_for(5s);
  EXPECT_EQ(ask(first, "POST", "/runs").body, "2");
  cluster.crash_framework(first);
  cluster.run_for(1min);
  EXPECT_EQ(ask(second, "GET", "/runs").body, "2");
  EXPECT_EQ(cluster.count_tasks(v1::TASK_FINISHED), 2U);
}

TEST_F(KitHostTest, ChangeThatCannotBeStoredIsNotAnswered) {
  auto only = start();
  cluster.cut_off_framework(only);
  EXPECT_EQ(ask(only, "POST", "/runs").status, 0);
  EXPECT_EQ(ask(only, "GET", "/runs").body, "1");
}

TEST_F(KitHostTest, AbdicationIsAnsweredBeforeTheSchedulerEnds) {
  auto first = start();
  auto second = start();
  EXPECT_EQ(ask(first, "DELETE", "/leader").status, 204);
  cluster.run_for(5s);
  EXPECT_FALSE(cluster.framework_runs(first));
  EXPECT_EQ(ask(second, "GET", "/runs").status, 200);
}

TEST_F(KitHostTest, KeyThatTheMachineRefusesEndsTheScheduler) {
  cluster.crash_framework(start([](uint64_t seed) {
    auto newer = make_counter(seed);
    newer.machine->commits().write("future", "1");
    return newer;
  }));
  auto older = start();
  cluster.run_for(1min);
  EXPECT_EQ(code_of(cluster.framework_end(older).value_or(status{})),
            errc::version_mismatch);
}

class KitFrontendTest : public testing::Test {
protected:
  http_response ask(const char* method, const char* target) {
    auto reply = std::make_shared<recorded_reply>();
    frontend.handle({method, target, {}, {}, {}}, reply);
    return reply->response;
  }

  counter_machine machine;
  counter_api api{machine};
  kit::api_frontend frontend{{"counter", "own:1", "", ""}, machine, api};
};

// https://github.com/d2iq-archive/marathon/issues/5005
TEST_F(KitFrontendTest, OnlyLocalRoutesAreServedWhileTheStateLoads) {
  frontend.set_role({scheduler_role::kind::active});
  EXPECT_EQ(ask("GET", "/ping").body, "pong");
  EXPECT_THAT(ask("GET", "/help").body,
              testing::HasSubstr("POST /runs add_run operate\n"));
  EXPECT_EQ(ask("GET", "/runs").status, 503);
  EXPECT_EQ(ask("GET", "/other").status, 404);
  EXPECT_EQ(ask("GET", "/%zz").status, 400);
  EXPECT_EQ(field_value(ask("PUT", "/runs").headers, "Allow"), "GET, POST");
}

TEST_F(KitFrontendTest, FullBacklogRefusesChangesAndServesReads) {
  frontend.set_role({scheduler_role::kind::active});
  frontend.set_loaded();
  machine.queue.write("large",
                      std::string(kit::api_frontend::backlog_bytes, 'x'));
  EXPECT_EQ(ask("POST", "/runs").status, 503);
  EXPECT_EQ(ask("GET", "/runs").body, "0");
}

// https://github.com/d2iq-archive/marathon/issues/726
TEST_F(KitFrontendTest, StandbyForwardsAPostWithoutABodyOnlyOnce) {
  struct awaited_reply : recorded_reply {
    void send(http_response given) override {
      done.set_value(std::move(given));
    }

    std::promise<http_response> done;
  };
  auto listener = tcp_listen("127.0.0.1", 0);
  ASSERT_TRUE(listener);
  auto active = http_server::start(
    listener->socket.take(), {},
    [](const http_request& got, const http_reply_ptr& reply) {
      reply->send(kit::text_response(
        got.method + " " + got.target + " "
        + std::string{field_value(got.headers, "Agora-Via")}));
    });
  ASSERT_TRUE(active);
  scheduler_role role{scheduler_role::kind::standby};
  role.holder.set_webui_url("http://127.0.0.1:"
                            + std::to_string(listener->port));
  frontend.set_role(role);
  auto post = [&](const http_fields& headers) {
    auto reply = std::make_shared<awaited_reply>();
    auto answer = reply->done.get_future();
    frontend.handle({"POST", "/runs?a=b%2F", headers, {}, {}}, reply);
    return answer.get();
  };
  EXPECT_EQ(post({}).body, "POST /runs?a=b%2F 1.1 own:1");
  EXPECT_EQ(post({{"Agora-Via", "1.1 other:1"}}).status, 503);
}

} // namespace

} // namespace agora::counter
