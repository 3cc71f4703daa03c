// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/chronos/chronos_views.hpp"

#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/job/chronos/chronos_codec.hpp"
#include "actors/frameworks/job/chronos/chronos_schedule.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/calendar/utc_time.hpp"
#include "runtime/security/private_values.hpp"

#include <numeric>

namespace agora::jobs::chronos {

namespace {

std::string time_view(timestamp time, const char* format = "%FT%H:%M:%E3SZ",
                      const char* unset = "") {
  return time == 0 ? unset
                   : format_utc(format, std::chrono::milliseconds{time});
}

json_array parent_names(const job_call& call, const adapted_job& job) {
  return to_json_array(job.definition.after(), [&](const std::string& id) {
    auto [known, is_new] = call.foreign_names.try_emplace(id);
    if (is_new)
      known->second = chronos_name_of(call.view.jobs.find(id)->definition());
    return known->second;
  });
}

/// Chronos' way to write a job that runs only on request is a count of 0.
std::string schedule_view(const job_call& call, const adapted_job& job) {
  if (!job.definition.has_schedule() && job.definition.after().empty())
    return "R0//P1D";
  return remaining_repeat(job.definition.schedule(),
                          job.entry.record.scheduled_since(), call.view.now);
}

std::string last_outcome(const JobRecord& record) {
  if (record.failures_since_success() > 0)
    return "failure";
  return record.success_count() > 0 ? "success" : "fresh";
}

std::string activity(const job_call& call, const adapted_job& job) {
  const auto& active = call.view.runs.of_job(job.entry.id).active;
  size_t running = 0;
  for (const auto number : active)
    running += call.view.runs.active_at(number).running();
  if (running > 0)
    return std::to_string(running) + " running";
  return active.empty() ? "idle" : "queued";
}

json_value histogram_of(const std::vector<Run>& runs) {
  std::vector<int64_t> times;
  for (const auto& run : runs)
    if (run.state() == Run::SUCCEEDED && run.has_started_at())
      times.push_back(std::max<int64_t>(0, run.ended_at() - run.started_at()));
  json_object view{{"count", times.size()}};
  if (times.empty())
    times.push_back(0);
  std::ranges::sort(times);
  for (const size_t percent : {50, 75, 95, 98, 99})
    view.emplace_back(percent == 50 ? "median"
                                    : std::to_string(percent) + "thPercentile",
                      times[times.size() * percent / 100]);
  view.emplace_back("mean", std::reduce(times.begin(), times.end())
                              / std::ssize(times));
  return view;
}

} // namespace

json_value job_view(const job_call& call, const adapted_job& job) {
  const auto& record = job.entry.record;
  auto view = write_chronos_job(job.definition);
  view.set("successCount", record.success_count());
  view.set("errorCount", record.failure_count());
  view.set("errorsSinceLastSuccess", record.failures_since_success());
  view.set("lastSuccess", time_view(record.last_success_at()));
  view.set("lastError", time_view(record.last_failure_at()));
  if (job.definition.after().empty())
    view.set("schedule", schedule_view(call, job))
      .set("scheduleTimeZone", job.definition.schedule().timezone());
  else
    view.set("parents", parent_names(call, job));
  return view;
}

json_value stat_view(const job_call& call, const adapted_job& job) {
  constexpr size_t tasks_limit = 5;
  const auto runs = finished_runs_of(call, job.entry.id);
  json_array tasks;
  for (const auto& run : runs)
    for (auto task = run.attempts().rbegin();
         task != run.attempts().rend() && tasks.size() < tasks_limit; ++task)
      tasks.emplace_back(json_object{
        {"taskId", task->task_id()},
        {"jobName", chronos_name_of(job.definition)},
        {"slaveId", task->agent_id()},
        {"startTime", time_view(task->started_at(), "%D %T", "N/A")},
        {"endTime", time_view(task->ended_at(), "%D %T", "N/A")},
        {"status", task->state() == v1::TASK_FINISHED ? "Success" : "Fail"}});
  return json_object{{"histogram", histogram_of(runs)},
                     {"taskStatHistory", std::move(tasks)}};
}

http_response get_jobs(job_call& call) {
  return list_adapted(call, Origin::CHRONOS, [&](const adapted_job& job) {
    return job_view(call, job);
  });
}

http_response search_jobs(job_call& call) {
  const auto number = [&](const char* key, double by_default) {
    const auto text = call.parameter(key);
    return text.empty() ? by_default : service::number_in(text).value_or(-1);
  };
  auto offset = number("offset", 0);
  auto limit = number("limit", 10);
  if (offset < 0 || limit < 0)
    return message_response(400, "offset and limit must be 0 or more");
  const auto has = [&](const std::string& text, const char* key) {
    return ascii_lower(text).find(ascii_lower(call.parameter(key)))
           != std::string::npos;
  };
  return list_adapted(call, Origin::CHRONOS, [&](const adapted_job& job) {
    const auto name = chronos_name_of(job.definition);
    const auto& task = job.definition.task();
    std::string command{hidden_value};
    // A search would reveal it letter by letter.
    if (sees_private_values(call.request.principal))
      command = task.args().empty() ? task.cmd() : task.args(0);
    const bool matches = has(name, "name") && has(command, "command")
                         && (has(name, "any") || has(command, "any"));
    return matches && --offset < 0 && --limit >= 0 ? job_view(call, job)
                                                   : json_value{};
  });
}

http_response get_summary(job_call& call) {
  kit::list_response list{"jobs"};
  for_each_adapted(call, Origin::CHRONOS, [&](const adapted_job& job) {
    list.add(json_object{{"name", chronos_name_of(job.definition)},
                         {"status", last_outcome(job.entry.record)},
                         {"state", activity(call, job)},
                         {"schedule", schedule_view(call, job)},
                         {"parents", parent_names(call, job)},
                         {"disabled", job.definition.suspended()}});
  });
  return list.finish();
}

http_response get_csv_graph(job_call& call) {
  std::string nodes;
  std::string links;
  for_each_adapted(call, Origin::CHRONOS, [&](const adapted_job& job) {
    const auto name = chronos_name_of(job.definition);
    nodes += join_words({"node", name, last_outcome(job.entry.record),
                         activity(call, job)},
                        ",")
             + "\n";
    for (const auto& parent : parent_names(call, job))
      links += join_words({"link", parent.text(), name}, ",") + "\n";
  });
  return kit::text_response(nodes + links);
}

http_response get_dot_graph(job_call& call) {
  std::string text = "digraph G {\n";
  for_each_adapted(call, Origin::CHRONOS, [&](const adapted_job& job) {
    const auto line_end = to_json(chronos_name_of(job.definition)) + ";\n";
    text += "  " + line_end;
    for (const auto& parent : parent_names(call, job))
      text.append("  ").append(to_json(parent)).append(" -> ").append(line_end);
  });
  return kit::text_response(text + "}\n");
}

http_response get_stats(job_call& call) {
  std::multimap<double, std::string, std::greater<>> slowest;
  for_each_adapted(call, Origin::CHRONOS, [&](const adapted_job& job) {
    const auto histogram = histogram_of(finished_runs_of(call, job.entry.id));
    if (const auto& time = histogram[call.captures[0]]; !time.is_null())
      slowest.emplace(time.number() / 1000, chronos_name_of(job.definition));
  });
  return json_response(to_json_array(slowest, [](const auto& one) {
    return json_object{{"jobNameLabel", one.second}, {"time", one.first}};
  }));
}

} // namespace agora::jobs::chronos
