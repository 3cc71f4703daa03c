// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-replay/replay_run.hpp"

#include "runtime/base/text_file.hpp"
#include "tools/agora-replay/job_replay.hpp"
#include "tools/agora-replay/packing_replay.hpp"

#include <algorithm>
#include <cmath>
#include <random>

namespace agora::load {

namespace {

constexpr size_t trace_bytes_limit = size_t{256} << 20U;

template <class Reader>
auto read_trace(const std::string& path, Reader read) -> decltype(read("")) {
  auto text = read_text_file(path, trace_bytes_limit);
  if (!text)
    return text.error();
  auto trace = read(*text);
  if (!trace)
    return fail(errc::invalid_argument, path + ": " + text_of(trace.error()));
  return trace;
}

double to_hundredths(double value) {
  return std::round(value * 100) / 100;
}

result<json_value> measure_swf(const replay_settings& settings) {
  if (settings.seed != 0 || settings.trace.ends_with(".csv"))
    return fail(errc::invalid_config, "a CSV trace and --seed need --nodes");
  auto trace = read_trace(settings.trace, [&](std::string_view text) {
    return read_swf(text, settings.processors);
  });
  if (!trace)
    return trace.error();
  auto played = replay_jobs(*trace, settings.preemptible_up_to);
  if (!played)
    return played.error();
  auto describe = [&](const job_schedule& schedule) {
    auto figures = figures_of(*trace, schedule);
    return json_object{
      {"utilization_percent", to_hundredths(figures.utilization_percent)},
      {"mean_wait_s", std::round(figures.mean_wait)},
      {"mean_wait_of_large_s", std::round(figures.mean_wait_of_large)},
      {"longest_wait_s", std::round(figures.longest_wait)},
      {"preemptions", schedule.preemptions}};
  };
  return json_value{
    json_object{{"jobs", trace->jobs.size()},
                {"skipped", trace->skipped},
                {"processors", trace->processors},
                {"agora", describe(*played)},
                {"easy_backfill", describe(schedule_in_order(*trace, true))},
                {"first_come", describe(schedule_in_order(*trace, false))}}};
}

result<json_value> measure_packing(const replay_settings& settings) {
  if (settings.processors != 0 || settings.preemptible_up_to != 0)
    return fail(errc::invalid_config,
                "--nodes excludes --processors and --preemptible-up-to");
  auto nodes = read_trace(settings.nodes, read_alibaba_nodes);
  if (!nodes)
    return nodes.error();
  auto tasks = read_trace(settings.trace, read_alibaba_tasks);
  if (!tasks)
    return tasks.error();
  if (settings.seed != 0)
    std::ranges::shuffle(*tasks, std::mt19937{settings.seed});
  resources total;
  for (const auto& node : *nodes)
    total += node.amount;
  auto describe = [&](const packing_outcome& outcome) {
    json_object figures{{"tasks", outcome.tasks}};
    for (const std::string name : {"gpus", "cpus", "mem"})
      if (auto all = static_cast<double>(total.scalar(name).milli()); all > 0)
        figures.emplace_back(
          name + "_percent",
          to_hundredths(100
                        * static_cast<double>(outcome.used.scalar(name).milli())
                        / all));
    return figures;
  };
  return json_value{
    json_object{{"nodes", nodes->size()},
                {"tasks", tasks->size()},
                {"agora", describe(replay_packing(*nodes, *tasks))},
                {"best_fit", describe(pack_best_fit(*nodes, *tasks))}}};
}

} // namespace

result<json_value> measure_replay(const replay_settings& settings) {
  return settings.nodes.empty() ? measure_swf(settings)
                                : measure_packing(settings);
}

} // namespace agora::load
