// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/metric_json.hpp"

namespace agora::kit {

json_value metrics_as_json(const std::vector<metric>& all) {
  json_object gauges;
  json_object counters;
  for (const auto& one : all) {
    auto is_counter = one.name.ends_with("_total");
    (is_counter ? counters : gauges)
      .emplace_back(one.name,
                    json_object{{is_counter ? "count" : "value", one.value}});
  }
  return json_object{{"version", "4.0.0"},
                     {"gauges", std::move(gauges)},
                     {"counters", std::move(counters)},
                     {"histograms", json_object{}},
                     {"meters", json_object{}},
                     {"timers", json_object{}}};
}

} // namespace agora::kit
