// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/notifier/doctor_source.hpp"

#include "actors/doctor/survey.hpp"
#include "actors/notifier/doctor_reading.hpp"
#include "actors/planning/drill/drill_survey.hpp"
#include "actors/web/destinations.hpp"
#include "actors/web/drill_worker.hpp"
#include "actors/web/planning_access.hpp"
#include "actors/web/scheduler_access.hpp"
#include "runtime/base/wall_clock.hpp"

namespace agora::notify {

namespace {

/// A drill takes a process, and in a large cluster some seconds.
constexpr std::chrono::minutes zone_drill_interval{5};
constexpr std::chrono::minutes zone_drill_retry{1};

bool has_several_zones(const session::AgentList& agents) {
  std::set<std::string> zones;
  for (const auto& one : agents.agents())
    if (one.info().domain().has_fault_domain())
      zones.insert(one.info().domain().fault_domain().zone().name());
  return zones.size() > 1;
}

std::optional<doctor::Diagnosis>
drill_all_zones(const planning::cluster_access& cluster,
                const session::FrameworkList& reachable) {
  auto found = web::drill_in_worker([&] {
    auto input = survey_zones(cluster, reachable);
    // Without some of the apps, their findings would seem to have ended.
    return input && !input->problems().empty()
             ? fail(errc::unreachable, input->problems(0))
             : std::move(input);
  });
  return found ? std::optional{found->zones()} : std::nullopt;
}

} // namespace

reading doctor_source::read(mesos::master_reader& leader, bool is_secure,
                            const std::stop_token& stop) {
  auto now_ns = [] {
    return to_nanoseconds(std::chrono::system_clock::now());
  };
  auto seen = doctor::survey{[&](session::ToolRequest request) {
                return leader.ask(std::move(request));
              }}.take(false);
  if (!seen)
    return {now_ns()};
  auto out = reading_of(*seen, 0);
  const auto& all = seen->frameworks();
  auto schedulers = web::survey_schedulers(leader, all, is_secure, stop);
  auto reachable
    = schedulers.examine(all, [&](const auto& framework, const auto& found) {
        add_scheduler_findings(
          framework.has_lineage() ? web::role_of(framework) : "", found, out);
      });
  if (!has_several_zones(seen->agents())) {
    zones_.emplace();
  } else if (auto now = std::chrono::steady_clock::now(); now >= drill_due_) {
    zones_ = drill_all_zones(
      web::access_for(leader, {.is_secure = is_secure, .stop = stop}),
      reachable);
    drill_due_ = now + (zones_ ? zone_drill_interval : zone_drill_retry);
  }
  if (zones_)
    add_scheduler_findings("", *zones_, out);
  else
    out.silent.insert("[zone]");
  out.at_ns = now_ns();
  return out;
}

} // namespace agora::notify
