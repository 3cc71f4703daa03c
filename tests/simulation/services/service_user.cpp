// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/service_user.hpp"

#include <caf/send.hpp>

#include <array>

namespace agora::simulation {

namespace {

/// It is preemptible, and fills the cluster until its last change.
constexpr const char* filler_app = "/filler";

constexpr std::array app_ids{"/db",        "/shop/api", "/shop/web",
                             resident_app, filler_app,  unchecked_app};

} // namespace

service_user::service_user(world& sim, tested_cluster& cluster,
                           service_checker& checker)
  : sim_(sim),
    api_(sim, cluster),
    checker_(checker),
    random_(sim.random().fork()) {
  for (const auto* name : {"services-a", "services-b"})
    cluster.add_framework(name).start = [this](tested_framework& machine) {
      api_.start(machine, {});
    };
}

void service_user::change_something() {
  change(app_ids.at(random_.below(app_ids.size())));
}

void service_user::change(const std::string& app) {
  if (random_.chance(0.3))
    send(app, json_object{{"instances", random_.below(6)}}, false);
  else
    put(app,
        random_.chance(0.7)   ? "good"
        : random_.chance(0.5) ? "sick"
                              : "crash",
        false);
}

void service_user::read_health() {
  api_.request({"GET", "/agora/health", {}, {}, {}},
               [this](const http_response& response) {
                 if (auto answer = parse_json(response.body))
                   for (const auto& service : (*answer)["services"].items())
                     checker_.check_health(service);
               });
}

bool service_user::repair() {
  for (const auto* app : app_ids)
    if (!repaired_.contains(app))
      put(app, "good", true);
  return repaired_.size() == app_ids.size();
}

void service_user::put(const std::string& app, const std::string& kind,
                       bool is_last) {
  auto half_steps = [&] {
    return static_cast<double>(random_.below(3)) / 2;
  };
  auto inactive = random_.below(2) * 3;
  json_value body = json_object{
    {"cmd", kind + " " + std::to_string(++revision_)},
    {"instances", 1 + random_.below(5)},
    {"cpus", 0.1},
    {"mem", 16},
    {"portDefinitions", json_array{}},
    {"maxLaunchDelaySeconds", 4},
    {"upgradeStrategy", json_object{{"minimumHealthCapacity", half_steps()},
                                    {"maximumOverCapacity", half_steps()}}},
    {"unreachableStrategy", json_object{{"inactiveAfterSeconds", inactive},
                                        {"expungeAfterSeconds", 3 * inactive}}},
    {"healthChecks", json_array(1, json_object{{"protocol", "COMMAND"},
                                               {"command", "check " + kind},
                                               {"delaySeconds", 0},
                                               {"intervalSeconds", 0.5},
                                               {"gracePeriodSeconds", 5}})}};
  if (app == "/shop/api")
    body.set("user", "www");
  if (app == unchecked_app)
    body.take("healthChecks");
  if (app == filler_app) {
    body.set("preemptible", true);
    body.set("upgradeStrategy", json_object{{"minimumHealthCapacity", 0}});
    if (!is_last) {
      body.set("instances", 24);
      body.set("cpus", 1.9);
    }
  }
  if (app == resident_app) {
    body.take("upgradeStrategy");
    body.take("unreachableStrategy");
    body.set("mem", 16 + 16 * random_.below(2));
    // The volume grows with each version, and its path changes.
    json_object volumes{
      {revision_ % 2 == 0 ? "data" : "moved", 10 + revision_}};
    body.set("volumes", std::move(volumes));
  }
  send(app, body, is_last);
}

void service_user::delete_resident_app() {
  checker_.expect_deletion();
  api_.request({"DELETE",
                std::string{"/v2/apps"} + resident_app + "?force=true",
                {},
                {},
                {}});
}

void service_user::send(const std::string& app, const json_value& body,
                        bool is_last) {
  auto instances = static_cast<uint32_t>(body["instances"].number());
  auto done = [this, app, instances, is_last](const http_response& response) {
    sim_.say("answer for " + app + ": " + response.body);
    auto answer = parse_json(response.body);
    if (response.status / 100 != 2 || !answer)
      return;
    ++acknowledged_;
    checker_.acknowledged(
      app, service::parse_time((*answer)["version"].text()).value_or(0),
      instances);
    if (is_last)
      repaired_.insert(app);
  };
  auto query = !is_last && app != resident_app && random_.chance(0.3)
                 ? "?force=true&rollbackAfter=6"
                 : "?force=true";
  api_.request({"PUT", "/v2/apps" + app + query, {}, to_json(body), {}}, done);
}

} // namespace agora::simulation
