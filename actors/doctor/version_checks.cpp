// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/checks.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/contract/program_build.hpp"

#include <spdlog/fmt/fmt.h>

#include <vector>

namespace agora::doctor {

namespace {

struct running_program {
  std::string subject;
  program_build build;
  /// Empty unless it is a tenant's scheduler.
  std::string tenant = {};
};

std::vector<running_program> programs_in(const Snapshot& seen) {
  std::vector<running_program> all;
  auto add_node = [&](const auto& node) {
    if (const program_build build{node.software()}; !build.name.empty())
      all.push_back({subject_of(node), build});
  };
  for (const auto& one : seen.masters().masters())
    add_node(one);
  for (const auto& one : seen.agents().agents())
    if (one.state() == "attached")
      add_node(one);
  for (const auto& one : seen.frameworks().frameworks()) {
    // Other frameworks are their users' programs.
    if (!one.lineage().declaration().has_tenancy()
        && !one.key().starts_with(service_key_prefix))
      continue;
    auto is_active = one.state() == "connected";
    for (const auto& scheduler : one.schedulers())
      all.push_back(
        {fmt::format("{} of {} ({})",
                     std::exchange(is_active, false) ? "scheduler" : "standby",
                     subject_of(one), scheduler.host()),
         program_build{scheduler.software()}, one.lineage().path()});
  }
  return all;
}

program_build newest_build(const std::vector<running_program>& programs,
                           const Reports& reports) {
  program_build newest;
  auto note = [&](const program_build& build) {
    if (newest.rank() < build.rank())
      newest = build;
  };
  // A tenant may bring its own program, which is no reason to upgrade.
  for (const auto& one : programs)
    if (one.tenant.empty())
      note(one.build);
  // Only their reports say when the nodes' releases were committed.
  for (const auto& entry : reports.masters())
    note(program_build{entry.second.software()});
  for (const auto& entry : reports.agents())
    note(program_build{entry.second.software()});
  return newest;
}

void examine_raise(const Snapshot& seen, uint32_t wanted, Diagnosis& out) {
  auto present = seen.reports().cluster_version();
  if (present == 0 || present >= wanted)
    return;
  auto add = [&](const std::string& awaited, const char* remedy) {
    add_finding(out, Finding::WARNING, "versions", "cluster",
                fmt::format("has version {}; the raise to {} waits for {}",
                            present, wanted, awaited),
                remedy);
  };
  for (const auto& one : seen.masters().masters())
    if (!one.connected() || program_build{one.software()}.version < wanted)
      return add(subject_of(one),
                 "It follows once every master is upgraded and connected.");
  std::string awaited = "the leader's backup";
  for (const auto& [number, report] : seen.reports().masters())
    if (const auto& problem = report.backups().raise_problem();
        number == seen.masters().leader() && !problem.empty())
      awaited += ", which fails: " + problem;
  add(awaited, "Check the leader's --backup-dir. It tries again by itself.");
}

} // namespace

void examine_versions(const Snapshot& seen, Diagnosis& out) {
  auto programs = programs_in(seen);
  auto newest = newest_build(programs, seen.reports());
  examine_raise(seen, newest.version, out);
  for (const auto& one : programs)
    if (one.build.is_older_than(newest))
      add_finding(
        out, Finding::WARNING, "versions", one.subject,
        fmt::format("runs {}, not {}", one.build.text(), newest.text()),
        one.tenant.empty()
          ? "Install the new release on its machine."
          : fmt::format("It follows once its agent and the leader are "
                        "upgraded. If not, replace the program that it starts "
                        "from, and run `agora framework restart {}`.",
                        one.tenant));
}

} // namespace agora::doctor
