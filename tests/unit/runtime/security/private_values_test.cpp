// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/viewer_reply.hpp"
#include "runtime/security/private_values.hpp"

#include "agora/v1/tasks.pb.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

namespace agora {

namespace {

using testing::HasSubstr;
using testing::Not;

std::string shown_of(std::string_view json) {
  auto shown = without_private_values(json);
  return shown ? *shown : text_of(shown.error());
}

TEST(PrivateValues, KeepsEveryOtherByte) {
  EXPECT_EQ(
    shown_of(
      R"({"at": 1700000000123456789, "cmd": "a \"b\\", "id": "\u00e9"})"),
    R"x({"at": 1700000000123456789, "cmd": "(hidden)", "id": "\u00e9"})x");
}

TEST(PrivateValues, ShowsTheNameOfASecretButNoVariableOfThatName) {
  EXPECT_EQ(shown_of(R"({"env":{"A":{"secret":"db"},"secret":"x","B":""}})"),
            R"x({"env":{"A":{"secret":"db"},"secret":"(hidden)","B":""}})x");
  EXPECT_EQ(shown_of(R"({"parameters":{"key":"x"}})"),
            R"x({"parameters":{"key":"(hidden)"}})x");
}

TEST(PrivateValues, HidesOnlyTheLabelsOfAComposeService) {
  EXPECT_EQ(shown_of(R"([{"labels":{"a":"x","compose.project":"p"}},)"
                     R"({"id":"b","labels":{"a":"y"}}])"),
            R"x([{"labels":{"a":"(hidden)","compose.project":"p"}},)x"
            R"({"id":"b","labels":{"a":"y"}}])");
}

TEST(PrivateValues, RefusesACopyWhoseOnlyHiddenValueIsALabel) {
  const std::string app = R"({"labels":{"a":"x","compose.project":"p"}})";
  EXPECT_FALSE(check_nothing_hidden(app));
  EXPECT_THAT(text_of(check_nothing_hidden(shown_of(app))),
              HasSubstr("labels/a"));
}

TEST(PrivateValues, HidesWhatATaskRunsAndKeepsItsUser) {
  v1::TaskInfo task;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
    R"(name: 'web' data: 'hush' recovery_data: 'hush' origin: 'hush'
       command {
         user: 'ann' value: 'hush' arguments: 'hush' uris { value: 'hush' }
         files { path: 'conf' content: 'hush' } init { arguments: 'hush' }
         environment { variables { name: 'KEY' value: 'hush' } } }
       volume_work { command: 'hush' }
       container {
         docker { parameters { key: 'env' value: 'hush' } }
         volumes { source { secret { value { data: 'hush' } } } }
         volumes { source { secret { reference { name: 'a/=hush${B}' } } } }
         volumes { source { docker_volume { driver_options {
           parameter { key: 'password' value: 'hush' } } } } } })",
    &task));
  hide_private_values(task);
  EXPECT_THAT(task.DebugString(), Not(HasSubstr("hush")));
  for (const auto* name : {"web", "ann", "conf", "KEY", "password"})
    EXPECT_THAT(task.DebugString(), HasSubstr(name));
}

struct recording_client : http_reply {
  void send(http_response response) override {
    received = std::to_string(response.status) + response.body;
  }

  void begin_stream(http_fields) override {
    // nop
  }

  void write(std::shared_ptr<const std::string> part) override {
    received += *part;
  }

  bool is_open() const override {
    return true;
  }

  std::string received;
};

class viewer_reply_fixture : public testing::Test {
protected:
  viewer_reply_fixture() {
    auto viewer = std::make_shared<session::Principal>();
    viewer->set_level(session::Principal::VIEWER);
    http_request request;
    request.principal = viewer;
    reply = hiding_private_values(request, client);
  }

  std::shared_ptr<recording_client> client
    = std::make_shared<recording_client>();
  http_reply_ptr reply;
};

using ViewerReply = viewer_reply_fixture;

TEST_F(ViewerReply, HidesAValueThatARelayHasCutIntoParts) {
  for (auto byte : std::string{"event: a\r\ndata: {\"cmd\":\"x\"}\r\n\r\n"})
    reply->write(std::make_shared<const std::string>(1, byte));
  EXPECT_EQ(client->received,
            "event: a\r\ndata: {\"cmd\":\"(hidden)\"}\r\n\r\n");
}

TEST_F(ViewerReply, SendsNoJsonThatItCannotRead) {
  reply->send({200, {{"Content-Type", "application/json"}}, R"({"cmd":"hush)"});
  EXPECT_THAT(client->received, testing::StartsWith("500"));
  EXPECT_THAT(client->received, Not(HasSubstr("hush")));
}

} // namespace

} // namespace agora
