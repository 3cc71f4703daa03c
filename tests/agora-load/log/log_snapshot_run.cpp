// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/node/command_line.hpp"
#include "runtime/node/node_program.hpp"
#include "tests/agora-load/log/log_cluster.hpp"
#include "tests/agora-load/runs/runs.hpp"

#include <algorithm>

namespace agora::load {

namespace {

using clock = std::chrono::steady_clock;

/// Values as large as a task's description.
constexpr uint32_t state_value_bytes = 4'096;

/// So few entries are kept that a new member can only be sent the state.
constexpr uint64_t few_entries = 1'000;

/// After the state was written: merging goes on for a while.
constexpr std::chrono::milliseconds settle_time{3'000};

constexpr uint32_t filling_outstanding = 64;

status fill_state(log_cluster& cluster, uint64_t registers) {
  auto& clients = cluster.clients();
  clients.totals().begin(clock::now());
  clients.keep_outstanding(filling_outstanding);
  auto filled = cluster.wait([&]() -> std::optional<std::string> {
    auto stored = clients.totals().read(clock::now()).entries;
    if (stored >= registers)
      return std::nullopt;
    return std::to_string(stored) + " of " + std::to_string(registers)
           + " registers are there";
  });
  clients.keep_outstanding(0);
  return filled;
}

status measure_snapshot(log_cluster& cluster,
                        const log_snapshot_settings& settings,
                        LogSnapshotFigures& figures) {
  auto& totals = cluster.clients().totals();
  cluster.clients().ask_every(settings.interval);
  if (auto err = cluster.run_for(settle_time))
    return err;
  totals.begin(clock::now());
  if (auto err = cluster.run_for(settings.log.seconds))
    return err;
  auto quiet = totals.read(clock::now());
  figures.set_quiet_p50_ms(rounded(quiet.p50_ms));
  figures.set_quiet_p99_ms(rounded(quiet.p99_ms));
  figures.set_quiet_worst_ms(rounded(quiet.worst_ms));
  auto leads = cluster.leading_member();
  if (!leads)
    return std::move(leads.error());
  auto wiped = (*leads + 1) % cluster.addresses().size();
  cluster.kill_member(wiped);
  if (auto err = cluster.remove_from_log(wiped))
    return err;
  if (auto err = cluster.wipe_member(wiped))
    return err;
  if (auto err = cluster.start_member(wiped))
    return err;
  totals.begin(clock::now());
  if (auto err = cluster.add_to_log(wiped))
    return err;
  if (auto err = cluster.await_member(wiped))
    return err;
  auto counted = totals.read(clock::now());
  figures.set_p50_ms(rounded(counted.p50_ms));
  figures.set_p99_ms(rounded(counted.p99_ms));
  figures.set_worst_ms(rounded(counted.worst_ms));
  figures.set_entries(counted.entries);
  figures.set_unknown(counted.unknown);
  figures.set_seconds_to_vote(rounded(counted.seconds));
  return {};
}

} // namespace

void add_log_snapshot_options(command& cmd, log_snapshot_settings& settings) {
  cmd.flags_only();
  cmd.option("--members", settings.log.members, "members of the log");
  cmd.option("--state-mib", settings.state_mib, "MiB of the state");
  cmd.option("--interval", settings.interval, "between two writes");
  cmd.option("--seconds", settings.log.seconds,
             "how long it is measured before the snapshot");
  cmd.option("--directory", settings.log.directory,
             "where a directory for the members' data is made");
  cmd.option("--patience", settings.log.patience,
             "give up when nothing has changed for so long");
}

int run_log_snapshot(log_snapshot_settings settings) {
  block_signals();
  auto& log = settings.log;
  log.connections = 1;
  log.size = state_value_bytes;
  log.retained_entries = few_entries;
  for (auto& err :
       {check_settings(log),
        check_range(log.members, 2, log_members_limit, "--members"),
        check_range(settings.state_mib, 1, log_state_mib_limit, "--state-mib"),
        check_range(static_cast<uint64_t>(settings.interval.count()), 1, 1'000,
                    "--interval, in ms")})
    if (err)
      return report_failure(err);
  log.keys = settings.state_mib * ((uint32_t{1} << 20) / state_value_bytes);
  auto cluster = log_cluster::start(log, true);
  if (!cluster)
    return report_failure(cluster.error());
  LogSnapshotFigures figures;
  figures.set_members(log.members);
  figures.set_state_bytes(uint64_t{log.keys} * state_value_bytes);
  figures.set_interval_ms(static_cast<uint32_t>(settings.interval.count()));
  if (auto err = fill_state(**cluster, log.keys))
    return report_failure(err);
  if (auto err = measure_snapshot(**cluster, settings, figures))
    return report_failure(err);
  return report_figures(figures);
}

} // namespace agora::load
