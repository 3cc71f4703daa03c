// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/checks.hpp"
#include "runtime/contract/program_build.hpp"
#include "runtime/contract/release_window.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <set>

namespace agora::doctor {

namespace {

bool takes_tasks(const session::AgentSummary& agent) {
  return agent.state() == "attached" && !agent.has_problem()
         && !agent.has_maintenance();
}

/// Such an agent needs an upgrade. `agora gone` would end its healthy tasks.
bool is_refused(const session::AgentSummary& agent) {
  return agent.state() != "attached" && agent.state() != "gone"
         && check_release(agent.software());
}

void examine_agents(const Snapshot& seen, Diagnosis& out) {
  if (seen.status().has_partition_wait_ns())
    add_finding(out, Finding::CRITICAL, "agent", "agents",
                "most are missing; the leader suspects a partition, and delays "
                "the replacement of their tasks",
                "Check the network between the leader and the agents.");
  else if (seen.has_agents()
           && std::ranges::none_of(seen.agents().agents(), takes_tasks))
    add_finding(out, Finding::CRITICAL, "agent", "agents",
                "none can take a task",
                "Start `agorad agent`, or see `agora agents`.");
  for (const auto& one : seen.agents().agents()) {
    if (one.has_problem())
      add_finding(out, Finding::CRITICAL, "agent", subject_of(one),
                  "cannot start tasks: " + one.problem(),
                  "Repair its machine. It is offered again by itself.");
    else if (is_refused(one))
      add_finding(
        out, Finding::WARNING, "versions", subject_of(one),
        fmt::format("is {}, and last ran {}, which the masters refuse",
                    one.state(), program_build{one.software()}.text()),
        "Install the new release on its machine. If the machine will "
        "not return, run `agora gone`.");
    else if (one.state() != "attached" && one.maintenance() != "drained")
      add_finding(out, Finding::WARNING, "agent", subject_of(one),
                  "is " + one.state(),
                  fmt::format("Start it, or repair its network. If it will not "
                              "return, run `agora gone {}`.",
                              one.info().id().value()));
  }
}

void examine_frameworks(const Snapshot& seen, Diagnosis& out) {
  const auto& ids = seen.reports().without_standby();
  const std::set<std::string> alone{ids.begin(), ids.end()};
  for (const auto& one : seen.frameworks().frameworks()) {
    const auto& id = one.info().id().value();
    if (one.state() == "disconnected")
      add_finding(
        out, one.tasks() > 0 ? Finding::CRITICAL : Finding::WARNING,
        "scheduler", subject_of(one),
        "has no scheduler, so none of its tasks is started or replaced",
        fmt::format("Start its scheduler, or see `agora explain framework {}`.",
                    id));
    else if (alone.contains(id))
      add_finding(out, Finding::WARNING, "standby", subject_of(one),
                  "its scheduler has no standby",
                  "Start a second one with the same name on another machine; "
                  "`agorad join --server` does that for services.");
  }
}

double
unreserved_amount(const google::protobuf::RepeatedPtrField<v1::Resource>& list,
                  const std::string& name) {
  double sum = 0;
  for (const auto& one : list)
    if (one.name() == name && one.reservations().empty())
      sum += one.scalar().value();
  return sum;
}

/// An agent's tasks fit on the others if all tasks together do, so the largest
/// agent is the worst case, whatever runs on it.
void examine_capacity(const Snapshot& seen, const std::string& name,
                      const char* unit, Diagnosis& out) {
  const session::AgentSummary* largest = nullptr;
  double size = 0;
  double spare = 0;
  for (const auto& one : seen.agents().agents()) {
    if (!takes_tasks(one))
      continue;
    auto total = unreserved_amount(one.total(), name);
    spare += total - unreserved_amount(one.used(), name);
    if (total > size) {
      size = total;
      largest = &one;
    }
  }
  // Preemptible tasks would make room.
  for (const auto& one : seen.metrics().metrics())
    if (one.name() == "master/" + name + "_revocable_used")
      spare += one.value();
  constexpr double rounding = 0.0005;
  if (largest != nullptr && size - spare > rounding)
    add_finding(
      out, Finding::WARNING, "capacity", subject_of(*largest),
      fmt::format("if it fails, the other agents lack {:.8g} {} for its tasks",
                  size - spare, unit),
      "Add an agent, scale down, or make batch work preemptible.");
}

} // namespace

std::string subject_of(const session::AgentSummary& agent) {
  return fmt::format("agent {} ({})", agent.info().id().value(),
                     agent.info().hostname());
}

std::string subject_of(const session::FrameworkSummary& framework) {
  const auto& lineage = framework.lineage();
  return (lineage.declaration().has_tenancy() ? "tenant " : "framework ")
         + (framework.has_lineage() ? lineage.path() : framework.info().name());
}

Diagnosis diagnose(const Snapshot& seen) {
  auto out = seen.diagnosis();
  examine_masters(seen, out);
  examine_nodes(seen, out);
  if (seen.is_old())
    return out;
  examine_agents(seen, out);
  examine_frameworks(seen, out);
  examine_versions(seen, out);
  for (const auto& one : seen.volumes().volumes())
    examine_volume(one, seen.frameworks(), out);
  examine_capacity(seen, "cpus", "cpus", out);
  examine_capacity(seen, "mem", "MiB of memory", out);
  examine_capacity(seen, "gpus", "GPUs", out);
  return out;
}

} // namespace agora::doctor
