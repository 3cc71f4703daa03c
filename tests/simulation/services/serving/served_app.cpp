// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/serving/served_app.hpp"

#include "runtime/json/json_value.hpp"

#include <array>

namespace agora::simulation {

namespace {

constexpr double check_interval_seconds = 2;
constexpr double launch_delay_limit_seconds = 4;

json_object upgrade_strategy(double minimum) {
  return {{"minimumHealthCapacity", minimum}, {"maximumOverCapacity", 0}};
}

json_value health_check() {
  return json_object{{"delaySeconds", 0},
                     {"intervalSeconds", check_interval_seconds},
                     {"gracePeriodSeconds", 12}};
}

json_value pod_definition(const served_app& app, const json_array& ports) {
  auto shell = [](const std::string& text) {
    return json_object{{"command", json_object{{"shell", text}}}};
  };
  const json_object amount{{"cpus", 0.1}, {"mem", 16}};
  return json_object{
    {"scaling", json_object{{"instances", app.instances}}},
    {"scheduling",
     json_object{{"backoff", json_object{{"maxLaunchDelay",
                                          launch_delay_limit_seconds}}}}},
    {"containers",
     json_array{
       json_object{{"name", "server"},
                   {"resources", amount},
                   {"exec", shell(std::to_string(app.revision))},
                   {"endpoints", ports},
                   {"healthCheck", health_check().set("exec", shell("check"))}},
       json_object{{"name", "sidecar"},
                   {"resources", amount},
                   {"exec", shell("sidecar")}}}}};
}

json_value app_definition(const served_app& app, const json_array& ports) {
  json_value made
    = json_object{{"cmd", std::to_string(app.revision)},
                  {"instances", app.instances},
                  {"cpus", 0.1},
                  {"mem", app.mem},
                  {"portDefinitions", ports},
                  {"maxLaunchDelaySeconds", launch_delay_limit_seconds}};
  if (app.has_health_check())
    made.set(
      "healthChecks",
      json_array(
        1, health_check().set("protocol", "COMMAND").set("command", "check")));
  if (!app.restricted_path().empty())
    made.set("http", *parse_json(R"({"paths": {")" + app.restricted_path()
                                 + R"(": {"allow": ["192.0.2.0/24"]}}})"));
  if (app.kind == app_kind::grouped)
    made.set("constraints", *parse_json(R"([["rack", "GROUP_BY"]])"));
  if (app.kind == app_kind::numbered)
    made.set("numbered", true);
  if (app.kind == app_kind::resident)
    made.set("container", *parse_json(R"({"volumes": [
      {"containerPath": "data", "persistent": {"size": 10}}]})"));
  if (!app.network.empty()) {
    json_value container
      = json_object{{"volumes", made["container"]["volumes"]}};
    made.set("container",
             container.set("portMappings", made.take("portDefinitions")));
  }
  if (app.kind == app_kind::daemon)
    made.set("daemon", true)
      .set("instances", 1)
      .set("upgradeStrategy", upgrade_strategy(0.5));
  if (app.kind == app_kind::single)
    made.set("upgradeStrategy", upgrade_strategy(0))
      .set("unreachableStrategy", "disabled");
  if (app.has_canary()) {
    json_array steps;
    for (auto percent : {0U, served_app::trial_percent, 100U})
      steps.emplace_back(json_object{{"percent", percent}, {"seconds", 4}});
    made.set("canary", json_object{{"steps", steps}});
  }
  if (app.kind == app_kind::elastic)
    made.set("instances", served_app::least_elastic_instances)
      .set("autoscale",
           json_object{{"min", served_app::least_elastic_instances},
                       {"max", 8},
                       {"requestsPerSecond", served_app::requests_per_second},
                       {"warmUpSeconds", 5},
                       {"scaleDownSeconds", 15}});
  if (app.kind == app_kind::sleepy)
    made.set("autoscale",
             json_object{{"min", 0},
                         {"max", 1},
                         {"sleepAfter", served_app::sleep_after.count()}});
  return made;
}

} // namespace

std::string served_app::id() const {
  constexpr std::array ids{"/plain",    "/grouped", "/pod",    "/numbered",
                           "/resident", "/daemon",  "/single", "/released",
                           "/elastic",  "/sleepy"};
  return ids.at(static_cast<size_t>(kind));
}

std::string served_app::host_name() const {
  return id().substr(1) + ".example";
}

std::string served_app::restricted_path() const {
  return kind == app_kind::grouped || kind == app_kind::numbered
           ? "/admin-" + std::to_string(revision)
           : "";
}

size_t served_app::upgrade_minimum() const {
  if (is_movable())
    return instances;
  if (kind == app_kind::single)
    return 0;
  return kind == app_kind::numbered ? instances - 1 : (instances + 1) / 2;
}

http_request served_app::deployment() const {
  json_array ports{json_object{{"name", "http"}},
                   json_object{{"name", "admin"}}};
  // All apps have the same ports, so any of them answers at a reused address.
  if (!network.empty()) {
    ports[0].set("containerPort", 80);
    ports[1].set("containerPort", 81).set("hostPort", 0);
  }
  json_object labels{{"HAPROXY_0_VHOST", host_name()}};
  if (quality != version_quality::good) {
    std::swap(ports[0], ports[1]);
    labels = {{"HAPROXY_1_VHOST", "next." + host_name()}};
  }
  auto is_pod = kind == app_kind::pod;
  auto body
    = is_pod ? pod_definition(*this, ports) : app_definition(*this, ports);
  json_value joined = json_object{{"mode", "host"}};
  if (!network.empty()) {
    joined.set("mode", "container").set("name", network);
    labels.emplace_back("NETWORK", network);
  }
  body.set("networks", json_array(1, joined));
  body.set("id", id()).set("labels", labels);
  return {"PUT",
          (is_pod ? "/v2/pods" : "/v2/apps") + id() + "?force=true",
          {},
          to_json(body),
          {}};
}

} // namespace agora::simulation
