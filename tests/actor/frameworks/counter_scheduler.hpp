// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/host_actor.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

// The smallest framework on the kit: each POST /runs starts one task.

namespace agora::counter {

struct counter_machine : kit::scheduler_machine {
  void set_time(kit::timestamp time) override {
    now = time;
  }

  void subscribed(const v1::scheduler::Event::Subscribed&) override {
  }

  void disconnected() override {
  }

  status load(const std::string& key, const std::string& value) override {
    if (!counts.contains(key))
      return fail(errc::version_mismatch, "unknown key " + key);
    counts[key] = std::stoi(value);
    return {};
  }

  void begin() override {
    revive_at = now;
  }

  void handle(const v1::scheduler::Event& event) override {
    for (const auto& offer : event.offers().offers()) {
      if (counts["launched"] == counts["wanted"]) {
        immediate.push_back(calls::decline(offer));
        immediate.push_back(calls::suppress());
        continue;
      }
      auto task
        = calls::shell_task(offer, "run-" + add("launched"), "true", 1, 32);
      queue.call(calls::accept(offer, {task}));
    }
    if (event.update().status().has_uuid())
      queue.call(calls::acknowledge(event.update().status()));
  }

  void settle() override {
    if (revive_at && *revive_at <= now) {
      revive_at.reset();
      immediate.push_back(calls::revive());
    }
  }

  std::optional<kit::timestamp> next_deadline() const override {
    return revive_at;
  }

  std::vector<v1::scheduler::Call> take_calls() override {
    return std::exchange(immediate, {});
  }

  kit::commit_queue& commits() override {
    return queue;
  }

  /// Asks for offers two seconds later.
  std::string add_run() {
    revive_at = now + 2'000;
    return add("wanted");
  }

  std::string add(const std::string& key) {
    auto value = std::to_string(++counts[key]);
    queue.write(key, value);
    return value;
  }

  std::map<std::string, int> counts{{"wanted", 0}, {"launched", 0}};
  kit::timestamp now = 0;
  std::optional<kit::timestamp> revive_at;
  std::vector<v1::scheduler::Call> immediate;
  kit::commit_queue queue;
};

struct counter_api : kit::scheduler_api {
  explicit counter_api(counter_machine& served) : machine(served) {
    // nop
  }

  std::vector<kit::api_route> routes() override {
    auto count = [this](const kit::api_call&) {
      return kit::route_result{kit::json_response(machine.counts["wanted"])};
    };
    auto add = [this](const kit::api_call&) {
      return kit::route_result{kit::text_response(machine.add_run())};
    };
    auto abdicate = [](const kit::api_call&) {
      return kit::route_result{.response = http_response{204},
                               .abdicates = true};
    };
    return {{"GET", "runs", "count_runs", permission::view, {count}},
            {"POST", "runs", "add_run", permission::operate, {add}},
            {"DELETE", "leader", "abdicate", permission::operate, {abdicate}}};
  }

  counter_machine& machine;
};

inline kit::hosted_scheduler make_counter(uint64_t) {
  auto machine = std::make_unique<counter_machine>();
  auto api = std::make_unique<counter_api>(*machine);
  return {std::move(machine), std::move(api)};
}

} // namespace agora::counter
