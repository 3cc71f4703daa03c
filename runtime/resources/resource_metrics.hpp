// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/resources_codec.hpp"

#include <map>
#include <string>

namespace agora {

/// NAME_total, NAME_used and NAME_percent (from 0 to 1) of cpus, mem, disk and
/// gpus, as the metrics of Mesos have them.
inline std::map<std::string, double>
resource_metrics(const wire_resources& total, const wire_resources& used) {
  std::map<std::string, double> metrics;
  for (const std::string name : {"cpus", "mem", "disk", "gpus"}) {
    auto sum = [&](const wire_resources& list) {
      double amount = 0;
      for (const auto& resource : list)
        amount += resource.name() == name ? resource.scalar().value() : 0;
      return amount;
    };
    auto all = metrics[name + "_total"] = sum(total);
    auto taken = metrics[name + "_used"] = sum(used);
    metrics[name + "_percent"] = all > 0 ? taken / all : 0;
  }
  return metrics;
}

} // namespace agora
