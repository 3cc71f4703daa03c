// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/master/event_feed.hpp"
#include "actors/mesos_api/protocol/streamed_answer.hpp"

#include "agora/v1/scheduler/scheduler.pb.h"

#include <gmock/gmock.h>

#include <limits>
#include <random>

namespace agora::mesos {

namespace {

TEST(MesosJson, ReadsWhatMesosTakesAndAgoraRefuses) {
  const std::string text = R"({"name": "t", "task_id": {"value": "t"},
    "agent_id": {"value": "a"}, "limits": {"cpus": {"value": "Infinity"}},
    "kill_policy": {"grace_period": {"nanoseconds": 1.5}},
    "health_check": {"type": "TELEPATHY"}, "camelCase": 1,
    "resources": {"name": "cpus", "type": "SCALAR", "scalar": {"value": "0.5"}}})";
  v1::TaskInfo task;
  EXPECT_TRUE(from_json(text, task));
  task.Clear();
  ASSERT_FALSE(decode_json(text, task));
  EXPECT_EQ(task.limits().at("cpus").value(),
            std::numeric_limits<double>::infinity());
  EXPECT_EQ(task.kill_policy().grace_period().nanoseconds(), 1);
  EXPECT_FALSE(task.health_check().has_type());
  EXPECT_EQ(task.resources(0).scalar().value(), 0.5);
  v1::Resource resource;
  EXPECT_THAT(text_of(decode_json(R"({"name": "a", "type": "X"})", resource)),
              testing::HasSubstr("no such enumerator"));
}

TEST(MesosJson, WritesDefaultsAndInfinityButNoFieldOfAgora) {
  v1::TaskInfo task;
  task.mutable_command()->set_value("true");
  task.add_more_health_checks();
  (*task.mutable_limits())["mem"].set_value(
    std::numeric_limits<double>::infinity());
  auto text = encode(task, codec::json);
  EXPECT_THAT(text, testing::HasSubstr(R"("shell":true)"));
  EXPECT_THAT(text, testing::HasSubstr(R"({"mem":{"value":"Infinity"}})"));
  EXPECT_THAT(text, testing::Not(testing::HasSubstr("health")));
}

TEST(MesosJson, TimestampsSurviveARoundTrip) {
  std::mt19937_64 random{1};
  for (int i = 0; i < 1000; ++i) {
    v1::Value::Scalar sent;
    sent.set_value(std::uniform_real_distribution{1.7e9, 1.8e9}(random));
    v1::Value::Scalar read;
    ASSERT_FALSE(decode_json(encode(sent, codec::json), read));
    ASSERT_EQ(read.value(), sent.value());
  }
}

TEST(MessageStream, PartsAddUpToTheWholeMessageInBothCodecs) {
  for (auto format : {codec::json, codec::protobuf}) {
    v1::master::Response whole;
    whole.set_type(v1::master::Response::GET_STATE);
    std::string sent;
    int parts = 0;
    message_stream out{format, whole, [&](const std::string& part) {
                         sent += part;
                         return ++parts > 0;
                       }};
    out.enter("get_state");
    out.enter("get_tasks");
    auto& tasks = *whole.mutable_get_state()->mutable_get_tasks();
    for (int i = 0; i < 20; ++i) {
      auto& task = *(i < 15 ? tasks.add_tasks() : tasks.add_completed_tasks());
      task.set_name(std::to_string(i) + std::string(part_bytes / 3, 'x'));
      out.add(i < 15 ? "tasks" : "completed_tasks", task);
    }
    out.leave();
    out.enter("get_agents");
    whole.mutable_get_state()->mutable_get_agents();
    sent += out.finish();
    EXPECT_GT(parts, 3);
    v1::master::Response read;
    ASSERT_TRUE(format == codec::json ? !from_json(sent, read)
                                      : read.ParseFromString(sent));
    EXPECT_TRUE(read.SerializeAsString() == whole.SerializeAsString());
  }
}

struct recorded_records : http_reply {
  void send(http_response /*response*/) override {
    // nop
  }

  void begin_stream(http_fields /*headers*/) override {
    // nop
  }

  void write(std::shared_ptr<const std::string> part) override {
    v1::master::Event event;
    event.ParseFromString(part->substr(part->find('\n') + 1));
    if (event.has_agent_removed())
      agents.push_back(event.agent_removed().agent_id().value());
  }

  bool is_open() const override {
    return true;
  }

  std::vector<std::string> agents;
};

void publish_entries(event_feed& feed, uint64_t first, uint64_t last) {
  for (auto index = first; index <= last; ++index) {
    session::ClusterChange change;
    change.set_index(index);
    change.mutable_agent_removed()->set_value(std::to_string(index));
    feed.publish(change);
  }
}

TEST(EventFeed, SendsExactlyTheChangesThatTheSnapshotLacks) {
  // The snapshot has entry 3, whose change arrives before or after the join.
  for (uint64_t arrived : {2, 4}) {
    event_feed feed{"f"};
    feed.start();
    auto next = feed.await_start();
    publish_entries(feed, 1, arrived);
    auto reply = std::make_shared<recorded_records>();
    ASSERT_FALSE(feed.join({reply, codec::protobuf, false, {*next, 3}}, ""));
    publish_entries(feed, arrived + 1, 5);
    EXPECT_THAT(reply->agents, testing::ElementsAre("4", "5"));
  }
}

TEST(EventFeed, RefusesPositionsThatItHasDropped) {
  event_feed feed{"f", 100};
  publish_entries(feed, 1, 100);
  EXPECT_TRUE(feed.parse("f.99.0"));
  for (const auto* text : {"f.1.0", "f.101.0", "g.99.0", "f.99", "f.x.0"})
    EXPECT_FALSE(feed.parse(text)) << text;
  EXPECT_EQ(code_of(feed.join({std::make_shared<recorded_records>()}, "")),
            errc::limit_reached);
}

} // namespace

} // namespace agora::mesos
