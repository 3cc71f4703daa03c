// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/doctor/scheduler_access.hpp"

#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/doctor/drill_command.hpp"
#include "tools/agora/commands/volume/volume_requests.hpp"

namespace agora::doctor {

namespace {

scheduler_survey survey_by(const tool_settings& tool) {
  return {[&tool](const session::FrameworkSummary& framework,
                  const std::string& path) {
            return services_client{tool, framework}.get(path);
          },
          [&tool] {
            cluster_client masters{tool.masters, tool.timeout};
            return list_volumes(masters);
          }};
}

} // namespace

std::vector<scheduler_answer> ask_schedulers(const tool_settings& tool,
                                             const Snapshot& seen,
                                             const std::string& path) {
  if (seen.is_old())
    return {};
  return survey_by(tool).ask(seen.frameworks(), path);
}

void add_scheduler_findings(const tool_settings& tool, const Snapshot& seen,
                            std::chrono::seconds stuck_after, Diagnosis& out) {
  if (seen.is_old())
    return;
  auto schedulers = survey_by(tool);
  schedulers.stuck_after = stuck_after;
  auto reachable = schedulers.examine(
    seen.frameworks(),
    [&](const session::FrameworkSummary&, const Diagnosis& found) {
      out.MergeFrom(found);
    });
  add_zone_findings(tool, seen, reachable, out);
}

} // namespace agora::doctor
