// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// Replays the requests of marathon-lb (commit 9e669ec) and Bamboo (commit
// 5ffa22e), without their Accept-Encoding and User-Agent headers, and checks
// the fields that each program reads.
#include "tests/integration/services/services_fixture.hpp"

#include <future>

namespace agora {
namespace {

using testing::ElementsAre;
using testing::IsSupersetOf;

constexpr const char* marathon_lb_apps = "/v2/apps?embed=apps.tasks";
constexpr const char* marathon_lb_events
  = "/v2/events?plan-format=light&event_type=api_post_event"
    "&event_type=health_status_changed_event&event_type=status_update_event";
constexpr const char* bamboo_apps
  = "/v2/apps?embed=app.tasks&embed=app.deployments&embed=app.readiness";

constexpr const char* balanced_app_keys = R"(
portDefinitions: [{port: 12345, name: http}]
labels: {HAPROXY_GROUP: external}
env: {BAMBOO_TCP_PORT: "1080"}
healthChecks: [{protocol: HTTP, path: /, intervalSeconds: 1}]
)";

/// The body of a 200; null after any other answer.
json_value replay(const std::string& method, const std::string& target) {
  http_fields headers{{"Content-Type", "application/json"}};
  if (method == "GET")
    headers.emplace_back("Accept", "application/json");
  auto response = http_exchange({method, target, headers, {}, {}}, {});
  auto parsed
    = parse_json(response && response->status == 200 ? response->body : "");
  return parsed ? *parsed : json_value{};
}

/// The first item of an array; null if there is none.
json_value first_item(const json_value& list) {
  return list.items().empty() ? json_value{} : list.items().front();
}

/// Both programs make a server line of `host` and the first of `ports`.
void expect_healthy_servers(const json_value& tasks, size_t count) {
  EXPECT_EQ(tasks.items().size(), count);
  for (const auto& task : tasks.items()) {
    SCOPED_TRACE(to_json(task));
    EXPECT_NE(task["id"].text(), "");
    EXPECT_EQ(task["state"].text(), "TASK_RUNNING");
    EXPECT_TRUE(first_item(task["healthCheckResults"])["alive"].is_true());
    auto server = "http://" + task["host"].text() + ":"
                  + to_json(first_item(task["ports"])) + "/";
    auto response = http_exchange({"GET", server, {}, {}, {}}, {});
    EXPECT_TRUE(response && response->status == 200);
  }
}

/// Reads event types until a status update and a health change have arrived,
/// or for 40 s. Both programs parse each line that starts with "data: ".
std::set<std::string> read_event_types(const std::string& target) {
  const auto deadline
    = std::chrono::steady_clock::now() + std::chrono::seconds{40};
  std::set<std::string> types;
  std::string pending;
  http_client_options options;
  options.on_data = [&](std::string_view part) {
    pending.append(part);
    for (auto end = pending.find('\n'); end != std::string::npos;
         end = pending.find('\n')) {
      if (pending.starts_with("data: ")) {
        auto event = parse_json(pending.substr(6, end - 6));
        EXPECT_TRUE(event && (*event)["timestamp"].is<std::string>())
          << pending;
        if (event)
          types.insert((*event)["eventType"].text());
      }
      pending.erase(0, end + 1);
    }
    auto complete = types.contains("status_update_event")
                    && types.contains("health_status_changed_event");
    return !complete && std::chrono::steady_clock::now() < deadline;
  };
  const http_fields headers{{"Accept", "text/event-stream"}};
  http_exchange({"GET", target, headers, {}, {}}, options);
  return types;
}

TEST_F(ServicesTest, MarathonLbReadsServersAndFollowsAScaleUp) {
  ASSERT_EQ(deploy(app("shop/web", web_server()) + balanced_app_keys).code, 0);
  auto web = first_item(replay("GET", url() + marathon_lb_apps)["apps"]);
  EXPECT_EQ(web["id"].text(), "/shop/web");
  EXPECT_EQ(web["labels"]["HAPROXY_GROUP"].text(), "external");
  EXPECT_EQ(first_item(web["networks"])["mode"].text(), "host");
  EXPECT_EQ(to_json(first_item(web["portDefinitions"])["port"]), "12345");
  auto check = first_item(web["healthChecks"]);
  EXPECT_EQ(check["protocol"].text(), "HTTP");
  EXPECT_EQ(check["path"].text(), "/");
  // marathon-lb has no defaults for these.
  for (const auto* key : {"portIndex", "timeoutSeconds", "intervalSeconds",
                          "gracePeriodSeconds", "maxConsecutiveFailures"})
    EXPECT_TRUE(check[key].is<double>()) << key;
  expect_healthy_servers(web["tasks"], 1);

  ASSERT_EQ(agora({"app", "scale", "/shop/web", "3", "--wait"}).code, 0);
  web = first_item(replay("GET", url() + marathon_lb_apps)["apps"]);
  expect_healthy_servers(web["tasks"], 3);
}

TEST_F(ServicesTest, BambooReadsServersAndReadiness) {
  const auto* readiness
    = "readinessChecks: [{portName: http, path: /ready, intervalSeconds: 2, "
      "timeoutSeconds: 1}]";
  ASSERT_EQ(
    deploy(app("web", web_server()) + balanced_app_keys + readiness, {}).code,
    0);
  ASSERT_TRUE(reaches("/web", "tasksHealthy", 1));
  auto web = first_item(replay("GET", url() + bamboo_apps)["apps"]);
  EXPECT_EQ(web["id"].text(), "/web");
  // Bamboo reads service ports from `ports`, not from `portDefinitions`.
  EXPECT_EQ(to_json(web["ports"]), "[12345]");
  EXPECT_EQ(web["env"]["BAMBOO_TCP_PORT"].text(), "1080");
  EXPECT_EQ(first_item(web["healthChecks"])["protocol"].text(), "HTTP");
  EXPECT_EQ(first_item(web["healthChecks"])["path"].text(), "/");
  EXPECT_EQ(first_item(web["readinessChecks"])["path"].text(), "/ready");
  EXPECT_NE(first_item(web["deployments"])["id"].text(), "");
  expect_healthy_servers(web["tasks"], 1);
  auto task = first_item(web["tasks"]);
  auto outcome = first_item(web["readinessCheckResults"]);
  EXPECT_EQ(outcome["taskId"].text(), task["id"].text());
  EXPECT_EQ(to_json(outcome["ready"]), "false");

  // Without a deployment, Bamboo counts every running task as ready.
  touch("ready");
  EXPECT_TRUE(eventually([&] {
    web = first_item(replay("GET", url() + bamboo_apps)["apps"]);
    return to_json(web["deployments"]) == "[]";
  }));
}

TEST_F(ServicesTest, BambooSubscribesWithAnUnescapedCallbackUrl) {
  const reserved_address bamboo;
  auto callback = "http://" + bamboo.text() + "/api/marathon/event_callback";
  auto answer
    = replay("POST", url() + "/v2/eventSubscriptions?callbackUrl=" + callback);
  EXPECT_FALSE(answer.is_null());
  // Bamboo reports a `message` as a failure.
  EXPECT_TRUE(answer["message"].is_null());
  EXPECT_EQ(first_item(get("/v2/eventSubscriptions")["callbackUrls"]).text(),
            callback);
}

TEST_F(ServicesTest, MarathonLbAndBambooGetTaskEventsFromTheirStreams) {
  ASSERT_EQ(deploy(app("web", web_server()) + balanced_app_keys).code, 0);
  auto marathon_lb = std::async(std::launch::async, read_event_types,
                                url() + marathon_lb_events);
  auto bamboo
    = std::async(std::launch::async, read_event_types, url() + "/v2/events");
  // A filtered stream is silent when it attaches, so the restart is repeated.
  EXPECT_TRUE(eventually([&] {
    EXPECT_EQ(agora({"app", "restart", "/web", "--wait"}).code, 0);
    const std::chrono::seconds now{0};
    return marathon_lb.wait_for(now) == std::future_status::ready
           && bamboo.wait_for(now) == std::future_status::ready;
  }));
  auto filtered = marathon_lb.get();
  filtered.erase("api_post_event");
  EXPECT_THAT(filtered, ElementsAre("health_status_changed_event",
                                    "status_update_event"));
  const std::set<std::string> expected{"health_status_changed_event",
                                       "status_update_event"};
  EXPECT_THAT(bamboo.get(), IsSupersetOf(expected));
}

} // namespace
} // namespace agora
