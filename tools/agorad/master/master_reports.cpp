// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/master/master_reports.hpp"

#include "actors/doctor/node_probe.hpp"
#include "storage/history/recorder.hpp"

namespace agora::doctor {

owned_actor
add_master_reports(caf::actor_system& system, master_node_options& options,
                   const std::filesystem::path& data,
                   const std::shared_ptr<backup::backup_board>& backups) {
  auto complete
    = [backups, recorder = options.settings.recorder](NodeReport& report) {
        auto [schedule, uploads] = backups->get();
        auto& out = *report.mutable_backups();
        out.set_interval_ns(schedule.interval.count());
        out.set_started_ns(to_nanoseconds(schedule.started));
        if (schedule.newest)
          out.set_newest_ns(to_nanoseconds(*schedule.newest));
        out.set_problem(schedule.problem);
        out.set_shares_disk(schedule.shares_disk);
        out.set_raise_problem(
          backups->gate().problem(std::chrono::steady_clock::now()));
        uploads.add_report(out);
        if (recorder)
          report.set_history_problem(recorder->health().problem);
      };
  auto probe = std::make_shared<node_probe>(std::vector{data}, complete);
  options.settings.node_report
    = std::bind_front(&node_probe::masters, probe, options.replica.number);
  options.replica.report_request = &node_probe::request;
  options.replica.take_report = std::bind_front(&node_probe::take, probe);
  return probe->spawn_timer(system);
}

} // namespace agora::doctor
