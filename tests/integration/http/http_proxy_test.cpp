// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/http_proxy.hpp"
#include "runtime/http/route_table.hpp"
#include "runtime/messaging/tcp_socket.hpp"

#include <gmock/gmock.h>

#include <array>
#include <future>

namespace agora {
namespace {

using namespace std::chrono_literals;

class HttpProxyTest : public testing::Test {
protected:
  struct awaited_reply : http_reply {
    void send(http_response response) override {
      sent.set_value(std::move(response));
    }

    void begin_stream(http_fields) override {
      ADD_FAILURE();
    }

    void write(std::shared_ptr<const std::string>) override {
      ADD_FAILURE();
    }

    bool is_open() const override {
      return true;
    }

    std::promise<http_response> sent;
  };

  /// Until then, only the kernel accepts connections, as for a frozen process.
  void serve(const http_server::handler& handle) {
    server_
      = std::move(*http_server::start(listener_.socket.take(), {}, handle));
  }

  std::future<http_response> put(http_fields headers = {}) {
    auto reply = std::make_shared<awaited_reply>();
    auto response = reply->sent.get_future();
    to.origin = "http://127.0.0.1:" + std::to_string(listener_.port);
    proxy_.forward(
      {"PUT", "/", std::move(headers), "body", {}}, to, reply,
      [](const result<http_response>& got) {
        return got ? *got : http_response{502, {}, text_of(got.error())};
      });
    return response;
  }

  proxy_destination to;

private:
  bound_socket listener_ = std::move(*tcp_listen("127.0.0.1", 0));
  std::unique_ptr<http_server> server_;
  /// A proxy that waits for its timeout runs into that of the test.
  http_proxy proxy_{{.requests = 4, .timeout = 1h, .ping_timeout = 2s}};
};

// Marathon #1763: "Expect: 100-continue" turned the leader's 400 into a 200.
TEST_F(HttpProxyTest, RelaysStatusAndBodyButNoCredentialsOrFraming) {
  serve([](const http_request& request, const http_reply_ptr& reply) {
    for (const auto* name : {"Authorization", "Cookie", "Expect"})
      EXPECT_EQ(field_value(request.headers, name), "");
    EXPECT_EQ(field_value(request.headers, "Accept"), "a/b");
    reply->send({400,
                 {{"Set-Cookie", "a=b"},
                  {"Access-Control-Allow-Origin", "*"},
                  {"Allow", "GET"}},
                 request.target + " " + request.body});
  });
  to.target = "v2?a";
  auto got = put({{"Authorization", "Bearer x"},
                  {"Cookie", "a=b"},
                  {"Expect", "100-continue"},
                  {"accept", "a/b"}})
               .get();
  EXPECT_EQ(got.status, 400);
  EXPECT_EQ(got.body, "/v2?a body");
  EXPECT_EQ(got.headers, (http_fields{{"Allow", "GET"}}));
}

// Marathon #3491: a timeout of the leader became an empty 200.
TEST_F(HttpProxyTest, GivesUpOnAFrozenServerAndDoesNotRepeatTheWrite) {
  EXPECT_THAT(put().get().body, testing::HasSubstr("Timeout"));
  serve([count = 0](const http_request&, const http_reply_ptr& reply) mutable {
    reply->send({200, {}, std::to_string(++count)});
  });
  // The server finds the first write in its socket, before or after this one.
  EXPECT_THAT(put().get().body, testing::AnyOf("1", "2"));
}

TEST_F(HttpProxyTest, WaitsForASlowHandlerWhoseServerAnswersPings) {
  auto held = std::make_shared<std::promise<http_reply_ptr>>();
  to.is_replaced
    = [reply = held->get_future().share(), silences = 0]() mutable {
        if (++silences == 5)
          reply.get()->send({201});
        return false;
      };
  serve([held](const http_request& request, const http_reply_ptr& reply) {
    ASSERT_EQ(request.method, "PUT");
    held->set_value(reply);
  });
  EXPECT_EQ(put().get().status, 201);
}

TEST_F(HttpProxyTest, OneOwnerCannotTakeAllSlots) {
  std::vector<std::future<http_response>> answers;
  for (const auto* owner : {"a", "a", "b", "", "", "c"}) {
    to.owner = owner;
    answers.push_back(put());
  }
  serve([](const http_request&, const http_reply_ptr& reply) {
    reply->send({});
  });
  for (size_t i = 0; i < answers.size(); ++i)
    EXPECT_EQ(answers[i].get().status, i == 1 || i == 5 ? 502 : 200) << i;
  EXPECT_EQ(put().get().status, 200);
}

TEST(HttpRouteTest, TakesTheFirstMatchAndNamesTheMethodsOfAMiss) {
  constexpr auto table = std::to_array<http_route<int>>({
    {"GET", "apps/+/tasks", "tasks", permission::view, 1},
    {"GET, PUT", "apps/+", "app", permission::operate, 2},
    {"", "ping", "ping", permission::none, 3},
  });
  auto find = [&](const char* method, const char* path) {
    return find_http_route(table, method, split_words(path, "/"));
  };
  auto error = [](int code, const char*) {
    return http_response{code};
  };
  EXPECT_THAT(find("HEAD", "apps/a/b/tasks").captures,
              testing::ElementsAre("a/b"));
  EXPECT_EQ(find("PUT", "apps/a/tasks").needs(), permission::operate);
  EXPECT_EQ(find("POST", "ping").needs(), permission::none);
  EXPECT_EQ(find("GET", "apps").needs(), permission::identify);
  EXPECT_EQ(find("GET", "apps").refusal(error).status, 404);
  EXPECT_EQ(find("POST", "apps/a/tasks").refusal(error).headers,
            (http_fields{{"Allow", "GET, PUT"}}));
  EXPECT_THAT(
    list_http_routes(table).body,
    testing::EndsWith("\nPUT /apps/+ app operate\n* /ping ping none\n"));
}

} // namespace
} // namespace agora
