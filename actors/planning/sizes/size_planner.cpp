// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/sizes/size_planner.hpp"

#include "runtime/base/human_amounts.hpp"

#include <algorithm>
#include <cmath>

namespace agora {

namespace {

constexpr double size_margin = 1.15;
/// A peak lacks the program's code. Without room for that, a small task would
/// thrash, which is no kill and so is never undone.
constexpr double least_spare_mem = 32;
constexpr double growth_after_kill = 1.5;
/// A smaller difference is not worth a restart.
constexpr double least_size_change = 0.05;
/// Nothing is lowered below this: an idle task must still be able to start.
constexpr task_size least_advised_size{.cpus = 0.1, .mem = 32};

double settle_amount(double needed, double present, double least) {
  auto amount = std::max(needed, std::min(present, least));
  return std::abs(amount - present) < present * least_size_change ? present
                                                                  : amount;
}

/// A kill cuts off the peak that caused it, so the measured one is too low.
void allow_for_kills(size_advice& advice, const size_evidence& seen) {
  if (seen.memory_kills == 0)
    return;
  auto least = seen.killed_mem >= advice.present.mem
                 ? std::ceil(seen.killed_mem * growth_after_kill)
                 : advice.present.mem;
  advice.advised.mem = std::max(advice.advised.mem, least);
  advice.notes.push_back("killed for memory at " + human_mib(seen.killed_mem)
                         + ", so its true peak is unknown");
}

void fit_to_definition(size_advice& advice, const json_value& definition,
                       double task_size::*amount, const std::string& name,
                       const std::string& target) {
  auto& advised = advice.advised.*amount;
  // The autoscaler would answer a smaller size with more instances.
  if (!definition["autoscale"][target].is_null()) {
    advised = advice.present.*amount;
    advice.notes.push_back("autoscale." + target + " depends on its " + name);
  }
  if (const auto& limit = definition["resourceLimits"][name];
      limit.is<double>() && advised > limit.number()) {
    advice.notes.push_back("raise resourceLimits." + name + " to "
                           + human_number(advised));
    advised = limit.number();
  }
}

} // namespace

void size_evidence::add(const history::Usage& row) {
  const auto& all = row.use();
  peak_mem = std::max(peak_mem, all.peak_mem());
  memory_kills += all.memory_kills();
  killed_mem = std::max(killed_mem, all.killed_mem());
  if (all.seconds() > 0)
    busy_cpus = std::max(busy_cpus, all.cpu_seconds() / all.seconds());
  busy_cpus = std::max(busy_cpus, row.busiest_hour_cpus());
  auto measured = std::ranges::count_if(row.periods(), [](const auto& day) {
    return day.seconds() > 0 && day.peak_mem() > 0;
  });
  days = std::max(days, static_cast<uint32_t>(measured));
}

task_size advice_row::freed() const {
  auto cpus = (advice.present.cpus - advice.advised.cpus) * instances;
  return {std::round(cpus * 1000) / 1000,
          (advice.present.mem - advice.advised.mem) * instances};
}

size_advice plan_size(const json_value& definition, const size_evidence& seen,
                      uint32_t min_days) {
  const task_size present{definition["cpus"].number(),
                          definition["mem"].number()};
  size_advice advice{present, present, seen.days >= min_days};
  auto mem
    = std::max(seen.peak_mem * size_margin, seen.peak_mem + least_spare_mem);
  if (advice.has_enough_data)
    advice.advised
      = {settle_amount(std::ceil(seen.busy_cpus * size_margin * 100) / 100,
                       present.cpus, least_advised_size.cpus),
         settle_amount(std::ceil(mem), present.mem, least_advised_size.mem)};
  else
    advice.notes.push_back("too little data: " + std::to_string(seen.days)
                           + " of " + std::to_string(min_days) + " days");
  // One date may stand for only seconds of use.
  if (advice.has_enough_data && seen.days == 1)
    advice.notes.emplace_back("measured for at most a day");
  allow_for_kills(advice, seen);
  fit_to_definition(advice, definition, &task_size::cpus, "cpus", "cpuPercent");
  fit_to_definition(advice, definition, &task_size::mem, "mem", "memPercent");
  return advice;
}

} // namespace agora
