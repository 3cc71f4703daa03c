// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/task_request.hpp"

#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/resources/resources_codec.hpp"

namespace agora {

namespace {

wire_resources resources_for(const job_size& size) {
  wire_resources list;
  list.Add(calls::scalar("cpus", static_cast<double>(size.cpus_milli) / 1000));
  list.Add(
    calls::scalar("mem", static_cast<double>(size.mem_mib_milli) / 1000));
  if (size.gpus > 0)
    list.Add(calls::scalar("gpus", size.gpus));
  return list;
}

} // namespace

std::string task_request::demand_name() const {
  return "c" + std::to_string(size.cpus_milli) + ".m"
         + std::to_string(size.mem_mib_milli) + ".g" + std::to_string(size.gpus)
         + ".p" + std::to_string(precedence.priority)
         + (precedence.preemptible ? ".preemptible" : "")
         + (avoided_agent.empty() ? "" : ".not-" + avoided_agent);
}

v1::Demand task_request::to_demand(const std::string& label,
                                   size_t count) const {
  v1::Demand demand;
  demand.set_name(demand_name());
  demand.set_label(label);
  *demand.mutable_resources() = resources_for(size);
  demand.set_count(static_cast<uint32_t>(count));
  demand.set_priority(precedence.priority);
  demand.set_preemptible(precedence.preemptible);
  demand.set_packed(true);
  if (!avoided_agent.empty())
    demand.add_excluded_agents()->set_value(avoided_agent);
  return demand;
}

void task_request::apply_to(v1::TaskInfo& task) const {
  *task.mutable_resources() = resources_for(size);
  if (precedence.preemptible)
    task.mutable_preemptible()->set_priority(precedence.priority);
}

} // namespace agora
