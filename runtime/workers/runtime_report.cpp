// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/workers/runtime_report.hpp"

#include "runtime/metrics/metric_text.hpp"
#include "runtime/workers/activity.hpp"

namespace agora {

namespace {

struct process_loads {
  process_loads() {
    read_actor_loads(actors);
    read_lane_loads(lanes, actors);
  }

  work_loads actors;
  work_loads lanes;
};

double metric_value(uint64_t count) {
  return static_cast<double>(count);
}

double metric_value(std::chrono::nanoseconds time) {
  return std::chrono::duration<double>{time}.count();
}

} // namespace

doctor::NodeRuntime runtime_report() {
  const process_loads loads;
  doctor::NodeRuntime report;
  for (const auto& [name, load] : loads.actors) {
    auto& actor = *report.add_actors();
    actor.set_name(name);
    actor.set_waiting(load.waiting);
    actor.set_messages_per_second(load.per_second);
    actor.set_busy(load.busy);
    actor.set_longest_turn_ns(load.longest_turn.count());
    if (load.oldest_turn >= stuck_turn)
      actor.set_stuck_ns(load.oldest_turn.count());
    if (!load.awaited_lane.empty()) {
      actor.set_awaited_lane(load.awaited_lane);
      actor.set_awaited_ns(load.awaited.count());
    }
  }
  for (const auto& [name, load] : loads.lanes) {
    auto& lane = *report.add_lanes();
    lane.set_name(name);
    lane.set_waiting(load.waiting);
    lane.set_running(load.running);
    lane.set_jobs_per_second(load.per_second);
    lane.set_busy(load.busy);
    lane.set_longest_job_ns(load.longest_turn.count());
    lane.set_refused(load.refused);
  }
  return report;
}

std::string runtime_metrics_text() {
  const process_loads loads;
  std::vector<metric> all;
  auto add = [&](const char* name, const char* help, auto figure) {
    auto is_of_actors = std::string_view{name}.starts_with("agora_actor_");
    for (const auto& [owner, load] : is_of_actors ? loads.actors : loads.lanes)
      all.push_back({name,
                     help,
                     metric_value(load.*figure),
                     {{is_of_actors ? "actor" : "lane", owner}}});
  };
  add("agora_actor_messages_total", "Messages handled.", &work_load::done);
  add("agora_actor_busy_seconds_total", "Time in turns that have ended.",
      &work_load::busy_time);
  add("agora_actor_waiting_messages", "Messages in mailboxes.",
      &work_load::waiting);
  add("agora_actor_turn_seconds", "Age of the oldest turn in progress.",
      &work_load::oldest_turn);
  add("agora_lane_jobs_total", "Jobs that have ended.", &work_load::done);
  add("agora_lane_refused_jobs_total", "Jobs that a full lane has refused.",
      &work_load::refused);
  add("agora_lane_waiting_jobs", "Jobs that wait for a thread.",
      &work_load::waiting);
  add("agora_lane_job_seconds", "Age of the oldest job that runs.",
      &work_load::oldest_turn);
  return to_prometheus_text(all);
}

} // namespace agora
