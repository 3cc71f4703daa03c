// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/serving/app_owner.hpp"

#include "runtime/json/json_value.hpp"

#include <algorithm>

namespace agora::simulation {

using namespace std::chrono_literals;

app_owner::app_owner(world& sim, simulated_service& api,
                     app_processes& processes, client_checker& clients)
  : sim_(sim),
    api_(api),
    processes_(processes),
    clients_(clients),
    random_(sim.random().fork()) {
  send_due();
}

void app_owner::create(app_kind kind, size_t instances) {
  auto& promise = clients_.promises[kind];
  promise.app = {kind, instances};
  // Without a health check, only minReadySeconds covers the warm-up.
  promise.app.warm_up = std::chrono::milliseconds{
    random_.between(0, promise.app.has_health_check() ? 6'000 : 2'000)};
  upgrade(promise);
}

void app_owner::upgrade(app_promise& promise) {
  processes_.add_version(promise.app);
  promise.minimum = std::min(promise.minimum, promise.app.upgrade_minimum());
  promise.kept.clear();
  queues_[promise.app.kind].waiting.push_back(deploying(promise.app));
}

void app_owner::break_app(app_promise& promise) {
  auto bad = promise.app;
  bad.quality = bad.has_health_check() && random_.chance(0.5)
                  ? version_quality::sick
                  : version_quality::crashes;
  if (bad.kind == app_kind::plain && random_.chance(0.5))
    bad.quality = version_quality::deaf;
  if (bad.has_canary() && random_.chance(0.7))
    bad.quality = random_.chance(0.5) ? version_quality::flaky
                                      : version_quality::not_found;
  processes_.add_version(bad);
  promise.minimum = bad.upgrade_minimum();
  if (promise.minimum < bad.instances)
    promise.kept.clear();
  queues_[bad.kind].waiting.push_back(deploying(bad));
  // A canary must be rolled back without help.
  if (!bad.has_canary())
    broken_.insert(bad.kind);
  ++bad_versions_;
}

void app_owner::scale(app_promise& promise) {
  auto& app = promise.app;
  auto& waiting = queues_[app.kind].waiting;
  auto scale_to = [&](size_t instances) {
    if (instances < std::exchange(app.instances, instances))
      promise.kept.clear();
    promise.minimum = std::min(promise.minimum, instances);
    if (app.kind != app_kind::elastic)
      waiting.push_back(deploying(app));
  };
  if (app.kind != app_kind::single)
    return scale_to(2 + random_.below(3));
  scale_to(0);
  // The other way to ask for a successor while the process still stops.
  if (random_.chance(0.5))
    waiting.back() = {{"DELETE", "/v2/apps" + app.id() + "/tasks", {}, {}, {}}};
  scale_to(1);
}

void app_owner::edit_canary(app_promise& promise) {
  auto& app = promise.app;
  auto& waiting = queues_[app.kind].waiting;
  auto first = waiting.size();
  auto drawn = random_.fraction();
  if (drawn < 0.3) {
    upgrade(promise);
  } else if (drawn < 0.6 || app.kind == app_kind::elastic) {
    auto again = waiting.back();
    waiting.push_back({{"DELETE", "", {}, {}, {}}});
    waiting.push_back(std::move(again));
  } else {
    // The count must hold, whatever becomes of the canary.
    scale(promise);
    waiting.back().request.body
      = to_json(json_object{{"instances", app.instances}});
    waiting.back().goal = {app, true};
  }
  for (auto i = first; i < waiting.size(); ++i)
    waiting[i].pause = random_.between(0s, 12s);
}

void app_owner::break_canaries() {
  for (auto& entry : clients_.promises)
    if (entry.second.app.has_canary())
      break_app(entry.second);
}

void app_owner::change_some(world::duration period) {
  for (auto& [kind, promise] : clients_.promises) {
    queues_[kind].due = sim_.now() + random_.between(0s, period);
    auto drawn = random_.fraction() * (promise.app.has_canary() ? 0.6 : 1);
    if (drawn < 0.2)
      upgrade(promise);
    else if (drawn < 0.45)
      break_app(promise);
    else if (drawn < 0.6 && kind != app_kind::daemon)
      scale(promise);
    if (promise.app.has_canary() && drawn < 0.45 && random_.chance(0.5))
      edit_canary(promise);
    if (kind == app_kind::elastic && random_.chance(0.5))
      scale(promise);
  }
}

void app_owner::apply_advice(app_promise& promise) {
  auto& app = promise.app;
  app.mem /= 2;
  promise.kept.clear();
  auto body = to_json(json_object{{"mem", app.mem}});
  queues_[app.kind].waiting.push_back(
    {{"PUT", "/agora/size" + app.id() + "?force=true", {}, body, {}}});
}

void app_owner::repair() {
  for (auto kind : std::exchange(broken_, {})) {
    auto& promise = clients_.promises.at(kind);
    if (random_.chance(0.3))
      upgrade(promise);
    else
      queues_[kind].waiting.push_back(deploying(promise.app));
  }
}

void app_owner::send_due() {
  for (auto& entry : queues_) {
    auto& queue = entry.second;
    if (queue.waiting.empty() || sim_.now() < queue.due)
      continue;
    queue.due = sim_.now() + 2s;
    auto request = queue.waiting.front().request;
    auto halts = request.target.empty();
    if (halts)
      request.target
        = "/v2/deployments/" + queue.last_deployment + "?force=true";
    api_.request(request, [this, &queue, halts, number = queue.acknowledged](
                            const http_response& response) {
      // The deployment may have ended before its halt.
      auto is_done
        = response.status / 100 == 2 || (halts && response.status == 404);
      if (!is_done && response.status / 100 == 4)
        sim_.violated("a change is refused: " + response.body);
      if (is_done && number == queue.acknowledged)
        take_answer(queue, response);
    });
  }
  sim_.after(250ms, [this] {
    send_due();
  });
}

void app_owner::take_answer(request_queue& queue,
                            const http_response& response) {
  if (const auto& goal = queue.waiting.front().goal;
      goal && verdicts != nullptr) {
    queue.last_deployment
      = field_value(response.headers, "Marathon-Deployment-Id");
    verdicts->follow(queue.last_deployment, *goal);
  }
  ++queue.acknowledged;
  queue.waiting.pop_front();
  queue.due = sim_.now();
  if (!queue.waiting.empty())
    queue.due += queue.waiting.front().pause;
  may_be_deploying_ = true;
}

std::string app_owner::unsettled() {
  auto is_confirmed = !std::exchange(may_be_deploying_, true);
  for (const auto& [kind, promise] : clients_.promises) {
    const auto& app = promise.app;
    if (!queues_[kind].waiting.empty())
      return "a change of " + app.id() + " is not acknowledged";
    auto running = processes_.running(kind);
    for (const auto* one : running) {
      // A crash rolls a good canary back too.
      if (app.has_canary() && !promise.harmed.empty()
          && one->version.revision < app.revision)
        queues_[kind].waiting.assign(1, deploying(app));
      if (one->version.revision != app.revision || one->version.mem != app.mem)
        return one->task + " is outdated";
    }
    if (auto answering = clients_.count_answering(app);
        answering != app.instances || running.size() != app.instances)
      return app.id() + " has " + std::to_string(running.size())
             + " processes, of which " + std::to_string(answering)
             + " answer, not " + std::to_string(app.instances);
  }
  if (is_confirmed)
    return {};
  api_.request({"GET", "/v2/deployments", {}, {}, {}},
               [this](const http_response& response) {
                 if (response.body.starts_with("[]"))
                   may_be_deploying_ = false;
               });
  return "a deployment runs";
}

void app_owner::promise_all() {
  for (auto& [kind, promise] : clients_.promises) {
    promise = {promise.app, promise.app.instances, promise.app.instances};
    for (const auto* process : processes_.running(kind))
      promise.kept.insert(process->task);
  }
}

} // namespace agora::simulation
