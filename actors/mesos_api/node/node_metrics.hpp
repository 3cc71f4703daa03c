// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/metrics/metric_text.hpp"

#include <map>
#include <string>
#include <vector>

namespace agora::mesos {

/// The metrics of a node, under Mesos' names: "master/tasks_running".
using metric_values = std::map<std::string, double>;

/// Adds those of the machine and of this process.
void add_system_metrics(metric_values& values);

/// Adds zeros where there is no value: only masters know what is revocable.
/// @param node "master/" or "slave/".
void add_revocable_metrics(const std::string& node, metric_values& values);

/// Erases the counters from which a tenant could follow what others do.
void erase_activity_metrics(metric_values& values);

/// The same under Prometheus' conventions: agora_master_tasks{state="running"}.
/// Values that follow from others are left out.
std::vector<metric> to_prometheus(const metric_values& values);

} // namespace agora::mesos
