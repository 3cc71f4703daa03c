// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/http_server.hpp"
#include "tests/integration/services/services_fixture.hpp"

#include <future>

namespace agora {
namespace {

TEST_F(ServicesTest, PythonMarathonClientWorks) {
  child_process client{{"/usr/bin/python3", AGORA_MARATHON_CLIENT, url()}};
  EXPECT_EQ(client.wait(std::chrono::seconds{120}), 0)
    << client.out() << client.err();
}

TEST_F(ServicesTest, PrometheusDiscoversInstancesAndScrapesTheScheduler) {
  std::ofstream{file("metrics.txt")} << "answer 42\n";
  ASSERT_EQ(deploy(app("web", web_server())
                   + "instances: 2\nhealthChecks: [{}]\n"
                   + "http: {paths: {/admin: {allow: [192.0.2.1]}}}")
              .code,
            0);
  std::ofstream{file("prometheus.yml")} << R"(
global: {scrape_interval: 200ms}
scrape_configs:
  - job_name: apps
    metrics_path: /metrics.txt
    marathon_sd_configs: [{servers: [")" << url()
                                        << R"("], refresh_interval: 1s}]
  - job_name: scheduler
    static_configs: [{targets: [")" << url().substr(7)
                                        << R"("]}]
)";
  const reserved_address address;
  child_process prometheus{
    {AGORA_PROMETHEUS, "--config.file=" + file("prometheus.yml"),
     "--storage.tsdb.path=" + file("tsdb"), "--log.level=warn",
     "--web.listen-address=" + address.text()}};
  auto query
    = "http://" + address.text() + "/api/v1/query?query="
      + percent_encode("sum(answer) + sum(agora_services_instances_running)");
  EXPECT_TRUE(eventually([&] {
    auto answer = http_exchange({"GET", query, {}, {}, {}}, {});
    return answer && answer->body.find(R"("86")") != std::string::npos;
  }));
}

TEST_F(ServicesTest, CallbackGetsEventsAlsoAfterAFailover) {
  std::promise<void> posted;
  auto listener = tcp_listen("127.0.0.1", 0);
  auto server = http_server::start(
    listener->socket.take(), {},
    [&](const http_request& request, const http_reply_ptr& reply) {
      if ((*parse_json(request.body))["eventType"].text() == "api_post_event")
        posted.set_value();
      reply->send({});
    });
  auto subscribe = url() + "/v2/eventSubscriptions?callbackUrl=";
  EXPECT_EQ(
    http_exchange({"POST", subscribe + "file:///x", {}, {}, {}}, {})->status,
    422);
  http_exchange(
    {"POST",
     subscribe + "http://127.0.0.1:" + std::to_string(listener->port),
     {},
     {},
     {}},
    {});
  schedulers[0]->signal(SIGKILL);
  start_scheduler(1);
  ASSERT_EQ(deploy(app("web", "exec sleep 600")).code, 0);
  EXPECT_EQ(posted.get_future().wait_for(std::chrono::seconds{40}),
            std::future_status::ready);
}

} // namespace
} // namespace agora
