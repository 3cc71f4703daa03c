// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/metrics/metric_text.hpp"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

namespace agora {

std::string to_prometheus_text(const std::vector<metric>& metrics) {
  std::vector<prometheus::MetricFamily> families;
  for (const auto& one : metrics) {
    prometheus::ClientMetric sample;
    sample.counter.value = sample.gauge.value = one.value;
    for (const auto& [name, value] : one.labels)
      sample.label.push_back({name, value});
    if (families.empty() || families.back().name != one.name)
      families.push_back({one.name,
                          one.help,
                          one.name.ends_with("_total")
                            ? prometheus::MetricType::Counter
                            : prometheus::MetricType::Gauge,
                          {}});
    families.back().metric.push_back(std::move(sample));
  }
  return prometheus::TextSerializer{}.Serialize(families);
}

} // namespace agora
