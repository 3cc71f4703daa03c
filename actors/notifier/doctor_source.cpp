// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/notifier/doctor_source.hpp"

#include "actors/doctor/survey.hpp"
#include "actors/notifier/doctor_reading.hpp"
#include "actors/web/destinations.hpp"
#include "actors/web/drill_route.hpp"
#include "actors/web/scheduler_access.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/json/json_codec.hpp"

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
drill_all_zones(mesos::master_reader& leader,
                const doctor::scheduler_survey& schedulers,
                const session::FrameworkList& reachable) {
  constexpr size_t workload_pages_limit = 1'000;
  constexpr size_t workload_bytes_limit = size_t{64} << 20;
  json_array pages;
  size_t bytes = 0;
  for (const auto& one : reachable.frameworks())
    for (std::string after; pages.size() < workload_pages_limit;) {
      auto page
        = schedulers.get(one, "/agora/workload?after=" + percent_encode(after));
      bytes += page ? to_json(*page).size() : 0;
      if (!page || bytes > workload_bytes_limit)
        return std::nullopt;
      after = (*page)["next"].text();
      pages.emplace_back(json_object{{"framework", one.info().id().value()},
                                     {"page", std::move(*page)}});
      if (after.empty())
        break;
    }
  auto said = web::drill_zones(leader, to_json(pages));
  doctor::Diagnosis found;
  if (!said || from_json(*said, found))
    return std::nullopt;
  return found;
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
    zones_ = drill_all_zones(leader, schedulers, reachable);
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
