// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/output/report_view.hpp"

#include "runtime/history_report/report.hpp"
#include "tools/agora/output/human.hpp"
#include "tools/agora/output/table.hpp"

#include <algorithm>

namespace agora {

namespace {

/// Keys of the rows, with their headings.
std::vector<std::pair<std::string, std::string>>
report_headings(history::Query::Kind kind) {
  switch (kind) {
    case history::Query::EVENTS:
      return {{"time", "TIME"},       {"role", "ROLE"},
              {"subject", "SUBJECT"}, {"action", "EVENT"},
              {"hostname", "HOST"},   {"principal", "BY"},
              {"message", "DETAIL"}};
    case history::Query::TASKS_AT:
      return {{"task_id", "TASK"}, {"framework_id", "FRAMEWORK"},
              {"role", "ROLE"},    {"hostname", "HOST"},
              {"state", "STATE"},  {"cpus", "CPUS"},
              {"mem", "MEM"},      {"launched", "LAUNCHED"}};
    case history::Query::AGENTS_AT:
      return {{"agent_id", "AGENT"}, {"hostname", "HOST"},
              {"state", "STATE"},    {"maintenance", "MAINTENANCE"},
              {"cpus", "CPUS"},      {"mem", "MEM"},
              {"gpus", "GPUS"}};
    default:
      return {{"role", "ROLE"},
              {"framework_id", "FRAMEWORK"},
              {"app", "APP"},
              {"job", "JOB"},
              {"cpu_hours", "CPU HOURS"},
              {"mem_gib_hours", "MEM GiB HOURS"},
              {"disk_gib_hours", "DISK GiB HOURS"},
              {"gpu_hours", "GPU HOURS"}};
  }
}

/// "2027-01-05 03:10:00" of an RFC 3339 time.
std::string clock_part(const json_value& time) {
  auto text = time.text().substr(0, time.text().find('.'));
  std::ranges::replace(text, 'T', ' ');
  return text;
}

table_cell report_cell(const std::string& key, const json_value& value) {
  if (value.is<double>())
    return key == "mem" ? human_mib(value.number())
                        : human_number(value.number());
  if (key == "time" || key == "launched")
    return clock_part(value);
  const auto& text = value.text();
  auto is_bad = (key == "action" || key == "state")
                && (text.ends_with("failed") || text == "lost"
                    || text == "unreachable" || text == "unhealthy");
  return {text.empty() ? "-" : text, is_bad ? tone::bad : tone::plain};
}

} // namespace

std::string report_view(const history::question& asked,
                        const json_value& answer, bool colour) {
  auto model = history::report_columns(asked);
  std::vector<std::string> keys;
  std::vector<table_column> columns;
  for (const auto& [key, heading] : report_headings(asked.query.kind()))
    if (!model[key].is_null()) {
      keys.push_back(key);
      columns.push_back({heading, model[key].is<double>()});
    }
  table shown{std::move(columns)};
  const auto& rows = answer["rows"].items();
  auto is_reversed = asked.query.kind() == history::Query::EVENTS;
  for (size_t i = 0; i < rows.size(); ++i) {
    const auto& row = rows[is_reversed ? rows.size() - 1 - i : i];
    std::vector<table_cell> cells;
    cells.reserve(keys.size());
    for (const auto& key : keys)
      cells.push_back(report_cell(key, row[key]));
    shown.add(std::move(cells));
  }
  auto span = asked.query.has_at_ns()
                ? "At " + clock_part(answer["at"])
                : "From " + clock_part(answer["since"]) + " to "
                    + clock_part(answer["until"]);
  return span + " (" + asked.zone_name + ")\n"
         + (shown.empty() ? "Nothing matches.\n" : shown.render(colour));
}

} // namespace agora
