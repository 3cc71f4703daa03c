// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-replay/trace.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

namespace agora::load {

namespace {

constexpr int64_t trace_processors_limit = 200'000;

/// As seconds, this is 63 years. Virtual time ends after 292.
constexpr int64_t trace_number_limit = 2'000'000'000;

status bad_line(size_t line, const std::string& what) {
  return fail(errc::invalid_argument,
              "line " + std::to_string(line) + ": " + what);
}

/// Rounds fractions up.
result<int64_t> trace_number(std::string_view text, std::string_view name,
                             size_t line, int64_t least,
                             int64_t most = trace_number_limit) {
  double value = 0;
  const auto* last = text.data() + text.size();
  auto [end, error] = std::from_chars(text.data(), last, value);
  if (error == std::errc{} && end == last && value >= static_cast<double>(least)
      && value <= static_cast<double>(most))
    return static_cast<int64_t>(std::ceil(value));
  return bad_line(line, std::string{name} + " is " + quoted_excerpt(text)
                          + ", not a number from " + std::to_string(least)
                          + " to " + std::to_string(most));
}

status read_swf_job(std::string_view row, size_t line, job_trace& to) {
  constexpr std::array<std::pair<size_t, std::string_view>, 5> columns{
    {{1, "the submit time"},
     {3, "the run time"},
     {4, "the number of processors"},
     {7, "the number of requested processors"},
     {8, "the requested time"}}};
  auto fields = split_words(row);
  if (fields.size() != 18)
    return bad_line(line, "the Standard Workload Format has 18 columns, not "
                            + std::to_string(fields.size()));
  if (to.processors == 0)
    return bad_line(line, "no MaxProcs or MaxNodes comes before the first job; "
                          "use --processors");
  std::array<int64_t, columns.size()> values{};
  for (size_t i = 0; i < columns.size(); ++i) {
    auto value
      = trace_number(fields[columns[i].first], columns[i].second, line, -1);
    if (!value)
      return value.error();
    values[i] = *value;
  }
  auto [submitted, run_time, allocated, requested, estimate] = values;
  auto size = allocated > 0 ? allocated : requested;
  if (size > to.processors)
    return bad_line(line, "the job needs " + std::to_string(size) + " of "
                            + std::to_string(to.processors) + " processors");
  run_time = run_time == 0 ? 1 : run_time;
  if (submitted < 0 || run_time < 0 || size <= 0)
    ++to.skipped;
  else
    to.jobs.push_back({submitted, run_time, std::max(run_time, estimate),
                       static_cast<uint32_t>(size)});
  return {};
}

/// No field of these files contains a comma.
std::vector<std::string_view> csv_fields(std::string_view row) {
  std::vector<std::string_view> fields;
  for (size_t begin = 0; begin <= row.size();) {
    auto end = std::min(row.find(',', begin), row.size());
    auto field = trim_blanks(row.substr(begin, end - begin));
    if (field.size() > 1 && field.front() == '"' && field.back() == '"')
      field = field.substr(1, field.size() - 2);
    fields.push_back(field);
    begin = end + 1;
  }
  return fields;
}

result<std::vector<gpu_record>>
read_gpu_records(std::string_view text, std::string_view gpus_column,
                 std::string_view model_column) {
  const std::array<std::string_view, 3> names{"cpu_milli", "memory_mib",
                                              gpus_column};
  auto header = csv_fields(take_line(text));
  auto column = [&](std::string_view name) {
    return static_cast<size_t>(std::ranges::find(header, name)
                               - header.begin());
  };
  for (auto name : names)
    if (column(name) == header.size())
      return bad_line(1, "there is no column " + std::string{name});
  std::vector<gpu_record> records;
  for (size_t line = 2; !text.empty(); ++line) {
    auto row = trim_blanks(take_line(text));
    if (row.empty())
      continue;
    auto fields = csv_fields(row);
    if (fields.size() != header.size())
      return bad_line(line, "it has " + std::to_string(fields.size())
                              + " columns, and the header has "
                              + std::to_string(header.size()));
    std::vector<int64_t> values;
    for (auto name : names) {
      auto value
        = trace_number(fields[column(name)], name, line, 0, 100'000'000);
      if (!value)
        return value.error();
      values.push_back(*value);
    }
    auto& made = records.emplace_back();
    made.amount = resources::of_milli(values[0], values[1] * 1000);
    made.amount
      += *resources::of("gpus", scalar_amount::of_milli(values[2] * 1000));
    if (made.amount.empty())
      return bad_line(line, "it has no resources");
    if (column(model_column) < fields.size())
      made.models = split_words(fields[column(model_column)], "|");
  }
  if (records.empty())
    return bad_line(2, "nothing follows the header");
  return records;
}

} // namespace

result<job_trace> read_swf(std::string_view text, uint32_t processors) {
  if (processors > trace_processors_limit)
    return fail(errc::invalid_argument,
                "--processors: at most "
                  + std::to_string(trace_processors_limit));
  job_trace trace{processors};
  for (size_t line = 1; !text.empty(); ++line) {
    auto row = trim_blanks(take_line(text));
    if (row.empty())
      continue;
    if (!row.starts_with(';')) {
      if (auto bad = read_swf_job(row, line, trace))
        return bad;
      continue;
    }
    auto words = split_words(row, "; \t:");
    if (processors > 0 || words.size() < 2
        || (words[0] != "MaxProcs" && words[0] != "MaxNodes"))
      continue;
    auto size
      = trace_number(words[1], words[0], line, -1, trace_processors_limit);
    if (!size)
      return size.error();
    trace.processors
      = static_cast<uint32_t>(std::max<int64_t>(trace.processors, *size));
  }
  if (trace.jobs.empty())
    return fail(errc::invalid_argument, "the trace has no job");
  std::ranges::stable_sort(trace.jobs, {}, &trace_job::submitted);
  return trace;
}

result<std::vector<gpu_record>> read_alibaba_nodes(std::string_view text) {
  return read_gpu_records(text, "gpu", "model");
}

result<std::vector<gpu_record>> read_alibaba_tasks(std::string_view text) {
  return read_gpu_records(text, "num_gpu", "gpu_spec");
}

} // namespace agora::load
