// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/output/work/job_views.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/calendar/time_zone.hpp"
#include "runtime/calendar/utc_time.hpp"
#include "runtime/yaml/yaml_writer.hpp"
#include "tools/agora/output/human.hpp"
#include "tools/agora/output/table.hpp"
#include "tools/agora/output/work/change_views.hpp"
#include "tools/agora/output/work/health_views.hpp"
#include "tools/agora/output/work/service_views.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace agora {

namespace {

/// @param zone UTC stands in for one that this machine does not know.
std::string job_time(const json_value& time, const std::string& zone = {}) {
  auto since_epoch = parse_utc(time.text());
  if (!since_epoch)
    return {};
  auto rules = time_zone::find(zone);
  return (rules ? *rules : time_zone{})
    .format("%Y-%m-%d %H:%M:%S %Z", *since_epoch);
}

/// In the schedule's zone, so that they can be compared with its text.
json_array next_times_of(const json_value& job) {
  return to_json_array(job["nextTimes"].items(), [&](const json_value& time) {
    return job_time(time, job["timezone"].text());
  });
}

/// How long a run or an attempt has run.
std::string run_duration(const json_value& run, const view_style& style) {
  auto start = parse_utc(run["startedAt"].text());
  auto end = parse_utc(run["endedAt"].text());
  if (!start)
    return {};
  return human_duration(
    end ? *end - *start
        : std::chrono::duration_cast<std::chrono::milliseconds>(
            std::chrono::nanoseconds{style.now_ns})
            - *start);
}

std::string number_if_set(const json_value& number) {
  return number.is_null() ? "" : to_json(number);
}

table_cell run_status(const json_value& run) {
  auto text = ascii_lower(run["state"].text());
  auto meaning = text == "succeeded"        ? tone::good
                 : text == "failed"         ? tone::bad
                 : run["endedAt"].is_null() ? tone::warning
                                            : tone::dim;
  const auto& array = run["array"];
  // "failed 99/100" would read as 99 failures.
  if (array["failed"].number() > 0 && text == "failed")
    text += " " + to_json(array["failed"]) + "/" + to_json(array["count"]);
  else if (!array.is_null() && (text == "succeeded" || text == "running"))
    text += " " + to_json(array["succeeded"]) + "/" + to_json(array["count"]);
  if (array["failed"].number() > 0 && run["endedAt"].is_null())
    text += " (" + to_json(array["failed"]) + " failed)";
  if (run["startedLate"].is_true())
    text += ", started late";
  return {text, meaning};
}

/// A step's run says more, such as what it waits for, while history has it.
std::string steps_table(const json_value& workflow, const view_style& style) {
  std::map<std::string, const json_value*> runs;
  for (const auto& run : workflow["runs"].items())
    runs[run["id"].text()] = &run;
  table rows{{{"STEP"}, {"STATE"}, {"TOOK", true}, {"RUN"}, {"REASON"}}};
  for (const auto& step : workflow["steps"].items()) {
    auto found = runs.find(step["run"].text());
    const auto& shown = found != runs.end() ? *found->second : step;
    rows.add({step["job"].text(), run_status(shown), run_duration(shown, style),
              step["run"].text(), shown["reason"].text()});
  }
  auto text = rows.render(style.colour);
  if (workflow["omittedSteps"].number() > 0)
    text += to_json(workflow["omittedSteps"]) + " more steps are not shown.\n";
  return text;
}

/// Long values are cut; run_view() has them whole.
std::string outputs_table(const json_value& workflow, const view_style& style) {
  constexpr size_t value_limit = 80;
  table rows{{{"STEP"}, {"OUTPUT"}, {"VALUE"}}};
  for (const auto& run : workflow["runs"].items())
    for (const auto& [name, value] : run["outputs"].members())
      rows.add({run["job"].text(), name,
                value.text().size() > value_limit
                  ? valid_utf8(value.text().substr(0, value_limit)) + "..."
                  : value.text()});
  return rows.empty() ? "" : "\n" + rows.render(style.colour);
}

std::string backfill_range(const json_value& backfill) {
  const auto& zone = backfill["timezone"].text();
  return field_line("job", backfill["job"].text())
         + field_line("from", job_time(backfill["from"], zone))
         + field_line("to", job_time(backfill["to"], zone))
         + field_line("parallelism", to_json(backfill["parallelism"]));
}

std::string left_out_note(const json_value& backfill) {
  return backfill["skipped"].number() > 0 && !backfill["rerun"].is_true()
           ? "Times that have succeeded are left out; --rerun runs them too.\n"
           : "";
}

/// The API calls the first runs of a backfill manual.
std::string run_trigger(const json_value& run) {
  auto text = ascii_lower(run["trigger"].text());
  return text == "manual" && !run["backfill"].is_null() ? "backfill" : text;
}

std::string job_trigger(const json_value& job) {
  auto text = job["after"].items().empty()
                ? job["schedule"].text()
                : "after " + joined_items(job["after"], ", ");
  if (text.empty())
    text = job["once"].is_true() ? "once" : "manually";
  if (!job["trigger"].is_null())
    text += job["trigger"].text() == "failure" ? " (on failure)" : " (always)";
  return text + (job["suspended"].is_true() ? " (suspended)" : "");
}

std::string outcome_count(const json_value& count, const json_value& last) {
  return to_json(count) + (last.is_null() ? "" : ", last at " + job_time(last));
}

} // namespace

std::string jobs_view(const json_value& listed, const view_style& style) {
  table rows{{{"ID"},
              {"STARTS"},
              {"NEXT"},
              {"ACTIVE", true},
              {"LAST RUN"},
              {"LAST SUCCESS"},
              {"HEALTH"}}};
  for (const auto& job : listed["jobs"].items())
    rows.add(
      {job["id"].text(), job_trigger(job),
       job["suspended"].is_true() ? "" : joined_items(next_times_of(job)),
       to_json(job["activeRuns"]), run_status(job["lastRun"]),
       job_time(job["lastSuccessAt"]), health_and_restarts(job["health"])});
  return rows.empty() ? "no jobs\n" : rows.render(style.colour);
}

std::string job_view(const json_value& job, const view_style&) {
  const auto& last = job["lastRun"];
  return field_line("job", job["id"].text())
         + field_line("health", health_text(job["health"]))
         + field_line("starts", job_trigger(job))
         + field_line("next", joined_items(next_times_of(job), ", "))
         + field_line("followed by", joined_items(job["followers"], ", "))
         + field_line("active runs", to_json(job["activeRuns"]))
         + field_line("last run", last.is_null() ? ""
                                                 : last["id"].text() + ": "
                                                     + run_status(last).text)
         + field_line("successes",
                      outcome_count(job["successCount"], job["lastSuccessAt"]))
         + field_line("failures",
                      outcome_count(job["failureCount"], job["lastFailureAt"]))
         + "\n" + to_yaml(job["definition"]);
}

std::string deployed_jobs_view(const json_value& answer,
                               const view_style& style) {
  table rows{{{"ID"}, {"CHANGE"}, {"STARTS"}, {"NEXT"}}};
  for (const auto& job : answer["jobs"].items()) {
    auto times = next_times_of(job);
    rows.add({job["id"].text(), job["action"].text(), job_trigger(job),
              times.empty() ? "" : times[0].text()});
    for (size_t i = 1; i < times.size(); ++i)
      rows.add({"", "", "", times[i].text()});
  }
  auto changes = changes_view(answer["changes"].items(), style);
  return rows.render(style.colour) + (changes.empty() ? "" : "\n" + changes);
}

std::string runs_view(const json_value& listed, const view_style& style) {
  table rows{{{"RUN"},
              {"JOB"},
              {"STATE"},
              {"TRIGGER"},
              {"PLANNED"},
              {"TOOK", true},
              {"REASON"}}};
  for (const auto& run : listed["runs"].items())
    rows.add({run["id"].text(), run["job"].text(), run_status(run),
              run_trigger(run), job_time(run["plannedAt"]),
              run_duration(run, style), run["reason"].text()});
  return rows.empty() ? "no runs\n"
                      : rows.render(style.colour)
                          + (listed["next"].is_null()
                               ? ""
                               : "There are more; raise --limit.\n");
}

std::string run_view(const json_value& run, const view_style& style) {
  auto text = field_line("run", run["id"].text())
              + field_line("job", run["job"].text())
              + field_line("state", run_status(run).text)
              + field_line("reason", run["reason"].text())
              + field_line("failed", run["array"]["failedIndexes"].text())
              + field_line("trigger", run_trigger(run))
              + field_line("backfill", run["backfill"].text())
              + field_line("planned", job_time(run["plannedAt"]))
              + field_line("started", job_time(run["startedAt"]))
              + field_line("ended", job_time(run["endedAt"]));
  for (const auto& [name, value] : run["parameters"].members())
    text += field_line("parameter", name + "=" + value.text());
  for (const auto& [name, value] : run["outputs"].members())
    text += field_line("output", name + "=" + value.text());
  for (const auto& [name, job] : run["missingInputs"].members())
    text += field_line("missing", name + " of " + job.text());
  table rows{{{"TASK"},
              {"INDEX", true},
              {"ATTEMPT", true},
              {"STATE"},
              {"HOST"},
              {"TOOK", true},
              {"MESSAGE"}}};
  for (const auto& one : run["attempts"].items())
    rows.add({one["taskId"].text(), number_if_set(one["index"]),
              number_if_set(one["number"]), one["state"].text(),
              one["host"].text(), run_duration(one, style),
              one["message"].text()});
  return rows.empty() ? text : text + "\n" + rows.render(style.colour);
}

std::string workflow_view(const json_value& workflow, const view_style& style) {
  auto verdict = ascii_lower(workflow["state"].text());
  if (!workflow["reason"].is_null())
    verdict += ": " + workflow["reason"].text();
  auto text = field_line("workflow", workflow["id"].text())
              + field_line("verdict", verdict)
              + field_line("planned", job_time(workflow["plannedAt"]));
  for (const auto& [name, value] : workflow["parameters"].members())
    text += field_line("parameter", name + "=" + value.text());
  return text + "\n" + steps_table(workflow, style)
         + outputs_table(workflow, style);
}

std::string workflow_progress(const json_value& workflow) {
  const auto& runs = workflow["runs"].items();
  auto is_active = [](const json_value& run) {
    return run["endedAt"].is_null();
  };
  auto active = std::ranges::count_if(runs, is_active);
  auto text = std::to_string(std::ssize(runs) - active) + " ended";
  if (auto first = std::ranges::find_if(runs, is_active); first != runs.end())
    text += ", " + (*first)["job"].text() + " " + run_status(*first).text;
  if (active > 1)
    text += ", and " + std::to_string(active - 1) + " more";
  return printable(text);
}

std::string backfills_view(const json_value& listed, const view_style& style) {
  table rows{{{"BACKFILL"}, {"JOB"}, {"STATE"}, {"FROM"}, {"TO"}, {"TIMES"}}};
  for (const auto& one : listed["backfills"].items())
    rows.add({one["id"].text(), one["job"].text(), run_status(one),
              job_time(one["from"], one["timezone"].text()),
              job_time(one["to"], one["timezone"].text()),
              backfill_progress(one)});
  return rows.empty() ? "no backfills\n" : rows.render(style.colour);
}

std::string backfill_view(const json_value& backfill, const view_style& style) {
  auto text = field_line("backfill", backfill["id"].text())
              + backfill_range(backfill)
              + field_line("state", run_status(backfill).text)
              + field_line("reason", backfill["reason"].text())
              + field_line("times", backfill_progress(backfill))
              + left_out_note(backfill);
  table rows{{{"FAILED"}, {"WORKFLOW"}, {"REASON"}}};
  for (const auto& one : backfill["failures"].items())
    rows.add({job_time(one["plannedAt"], backfill["timezone"].text()),
              one["workflow"].text(), one["reason"].text()});
  return rows.empty() ? text : text + "\n" + rows.render(style.colour);
}

std::string backfill_plan_view(const json_value& backfill, const view_style&) {
  auto left = backfill["total"].number() - backfill["skipped"].number();
  return backfill_range(backfill)
         + field_line("times", to_json(left) + " of "
                                 + to_json(backfill["total"]) + " would run")
         + left_out_note(backfill);
}

std::string backfill_progress(const json_value& backfill) {
  auto ended = backfill["succeeded"].number() + backfill["failed"].number()
               + backfill["skipped"].number();
  auto text = to_json(ended) + "/" + to_json(backfill["total"]);
  const auto* separator = ": ";
  for (const auto* key : {"succeeded", "failed", "skipped", "running"})
    if (backfill[key].number() > 0)
      text
        += std::exchange(separator, ", ") + to_json(backfill[key]) + " " + key;
  return text;
}

} // namespace agora
