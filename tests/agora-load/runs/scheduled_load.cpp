// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/runs/scheduled_load.hpp"

#include "actors/frameworks/definition/service_id.hpp"

#include <array>
#include <set>
#include <thread>

namespace agora::load {

namespace {

int64_t epoch_milliseconds() {
  return std::chrono::system_clock::now().time_since_epoch()
         / std::chrono::milliseconds{1};
}

int64_t time_in(const json_value& run, const char* key) {
  return service::parse_time(run[key].text()).value_or(0);
}

} // namespace

json_value emulated_job(std::string id) {
  return json_object{{"id", std::move(id)},
                     {"cmd", "true --planned $AGORA_JOB_PLANNED_AT"},
                     {"cpus", 2},
                     {"mem", 32},
                     {"env", json_object{{"STAGE", "production"}}}};
}

status
scheduled_load::deploy(uint32_t count,
                       const std::function<json_value(uint32_t)>& schedule_of) {
  constexpr size_t jobs_per_request = 500;
  auto begin = epoch_milliseconds();
  for (uint32_t next = 0; next < count;) {
    json_array jobs;
    for (; next < count && jobs.size() < jobs_per_request; ++next)
      jobs.push_back(emulated_job("/team-" + std::to_string(next % 100)
                                  + "/job-" + std::to_string(next))
                       .set("schedule", schedule_of(next)));
    if (auto answer = scheduler_.ask("PUT", "/agora/jobs", std::move(jobs));
        !answer)
      return answer.error();
  }
  deploy_pace_ = static_cast<double>(epoch_milliseconds() - begin) / count;
  return {};
}

status scheduled_load::deploy_dormant() {
  using namespace std::chrono;
  static constexpr std::array zones{"UTC", "Europe/Berlin", "America/New_York",
                                    "Asia/Kolkata"};
  auto distant = static_cast<unsigned>(
    year_month_day{floor<days>(system_clock::now())}.month() + months{6});
  return deploy(jobs_, [&](uint32_t job) {
    return json_object{{"cron", std::to_string(job % 60) + " "
                                  + std::to_string(job / 60 % 24) + " * "
                                  + std::to_string(distant) + " *"},
                       {"timezone", zones[job % zones.size()]}};
  });
}

result<int64_t> scheduled_load::make_due(uint32_t count, uint32_t rate) {
  // A deployment that ends after the first time is repeated, with more margin.
  for (int64_t margin = 100; margin < 60'000; margin *= 4) {
    auto ready = epoch_milliseconds() + margin
                 + static_cast<int64_t>(2 * deploy_pace_ * count);
    auto first = (ready / 1000 + 1) * 1000;
    if (auto failed = deploy(count, [&](uint32_t job) {
          auto start
            = service::format_time(first + int64_t{1000} * (job / rate));
          return json_object{{"repeat", "R/" + start + "/P1Y"}};
        }))
      return failed;
    if (epoch_milliseconds() < first)
      return first;
  }
  return fail(errc::timeout, "the jobs were due before all were deployed");
}

result<std::vector<double>> scheduled_load::read_delays(int64_t first) const {
  std::vector<double> delays;
  auto page = scheduler_.ask("GET", "/agora/runs?active=true&limit=1");
  if (!page)
    return page.error();
  if (!(*page)["runs"].items().empty())
    return delays;
  std::set<std::string> jobs;
  std::string after;
  while ((page = scheduler_.ask("GET", "/agora/runs?limit=1000" + after))) {
    for (const auto& run : (*page)["runs"].items()) {
      auto planned = time_in(run, "plannedAt");
      if (planned < first || run["endedAt"].is_null())
        return delays;
      if (run["state"].text() != "SUCCEEDED" || run["startedAt"].is_null()
          || !jobs.insert(run["job"].text()).second)
        return fail(errc::conflict,
                    "a run has failed or is doubled: " + to_json(run));
      delays.push_back(
        static_cast<double>(time_in(run, "startedAt") - planned));
    }
    if ((*page)["next"].is_null())
      return delays;
    after = "&after=" + (*page)["next"].text();
  }
  return page.error();
}

result<std::vector<double>> scheduled_load::measure_delays(uint32_t count,
                                                           uint32_t rate) {
  auto first = make_due(count, rate);
  if (!first)
    return first.error();
  auto last = *first + int64_t{1000} * ((count - 1) / rate);
  if (auto failed
      = pause(std::chrono::milliseconds{last - epoch_milliseconds()}))
    return failed;
  result<std::vector<double>> delays = std::vector<double>{};
  if (auto failed = cluster_.wait([&]() -> std::optional<std::string> {
        // Frequent requests would delay the runs.
        std::this_thread::sleep_for(std::chrono::milliseconds{100});
        delays = read_delays(*first);
        if (!delays || delays->size() >= count)
          return std::nullopt;
        return "planned runs have not ended; "
               + std::to_string(cluster_.totals().tasks_started())
               + " tasks have started";
      }))
    return failed;
  return delays;
}

status scheduled_load::pause(std::chrono::milliseconds length) {
  auto end = epoch_milliseconds() + length.count();
  return cluster_.wait([&]() -> std::optional<std::string> {
    auto left = end - epoch_milliseconds();
    if (left <= 0)
      return std::nullopt;
    return "measuring for " + std::to_string(left / 1000) + " s more";
  });
}

} // namespace agora::load
