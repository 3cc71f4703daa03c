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

/// While a member is away, what it shall lack is stored as fast as it goes.
constexpr uint32_t away_outstanding = 1'024;

/// After each change of the load, before anything is measured.
constexpr std::chrono::milliseconds change_time{1'000};

/// Bytes that an entry has besides its value.
constexpr uint64_t entry_overhead = 64;

double rate_of(const log_totals::figures& counted) {
  return rounded(static_cast<double>(counted.entries) / counted.seconds);
}

/// The load as it is measured, for as long as it is told.
result<log_totals::figures> measure_steady(log_cluster& cluster,
                                           const log_load_settings& settings) {
  auto& clients = cluster.clients();
  clients.keep_outstanding(settings.outstanding);
  if (auto err = cluster.run_for(change_time))
    return err;
  clients.totals().begin(clock::now());
  if (auto err = cluster.run_for(settings.seconds))
    return err;
  return clients.totals().read(clock::now());
}

/// Stores until a member that went away lacks `entries`.
result<uint64_t> store_away(log_cluster& cluster, uint64_t entries) {
  auto& clients = cluster.clients();
  clients.totals().begin(clock::now());
  clients.keep_outstanding(away_outstanding);
  auto stored = uint64_t{0};
  auto done = cluster.wait([&]() -> std::optional<std::string> {
    stored = clients.totals().read(clock::now()).entries;
    if (stored >= entries)
      return std::nullopt;
    return std::to_string(stored) + " of " + std::to_string(entries)
           + " entries are stored";
  });
  if (done)
    return done;
  return stored;
}

status measure_catch_up(log_cluster& cluster,
                        const log_catch_up_settings& settings,
                        LogCatchUpFigures& figures) {
  auto before = measure_steady(cluster, settings.log);
  if (!before)
    return before.error();
  auto leads = cluster.leading_member();
  if (!leads)
    return std::move(leads.error());
  auto away = (*leads + 1) % cluster.addresses().size();
  cluster.kill_member(away);
  auto missed = store_away(cluster, settings.entries);
  if (!missed)
    return missed.error();
  auto alone = measure_steady(cluster, settings.log);
  if (!alone)
    return alone.error();
  auto& totals = cluster.clients().totals();
  if (auto err = cluster.start_member(away))
    return err;
  auto start = clock::now();
  totals.begin(start);
  if (auto err = cluster.await_member(away))
    return err;
  auto took = clock::now() - start;
  auto rest = settings.log.seconds - took;
  if (auto err = cluster.run_for(
        std::chrono::duration_cast<std::chrono::milliseconds>(rest)))
    return err;
  auto during = totals.read(clock::now());
  figures.set_entries_missed(*missed + alone->entries);
  figures.set_entries_per_second_before(rate_of(*before));
  figures.set_entries_per_second_away(rate_of(*alone));
  figures.set_entries_per_second_during(rate_of(during));
  figures.set_p99_ms_before(rounded(before->p99_ms));
  figures.set_p99_ms_during(rounded(during.p99_ms));
  figures.set_seconds_to_catch_up(
    rounded(std::chrono::duration<double>(took).count()));
  figures.set_ratio(rounded(rate_of(during) / rate_of(*before)));
  figures.set_unknown(during.unknown);
  return {};
}

} // namespace

void add_log_catch_up_options(command& cmd, log_catch_up_settings& settings) {
  settings.log.outstanding = 16;
  cmd.flags_only();
  cmd.option("--members", settings.log.members, "members of the log");
  cmd.option("--entries", settings.entries,
             "entries that are stored while a member is away");
  cmd.option("--outstanding", settings.log.outstanding,
             "requests under way at once while it is measured");
  cmd.option("--connections", settings.log.connections,
             "connections to each member; 0: as agora-load log");
  cmd.option("--size", settings.log.size, "bytes of a value");
  cmd.option("--seconds", settings.log.seconds,
             "how long each state of the cluster is measured");
  cmd.option("--directory", settings.log.directory,
             "where a directory for the members' data is made");
  cmd.option("--patience", settings.log.patience,
             "give up when nothing has changed for so long");
}

int run_log_catch_up(log_catch_up_settings settings) {
  block_signals();
  auto& log = settings.log;
  // Caught up from the log, not by a snapshot.
  log.retained_entries = settings.entries * 4 + log_entries_limit;
  log.retained_bytes.bytes = log.retained_entries * (log.size + entry_overhead);
  for (auto& err :
       {check_settings(log),
        check_range(log.members, 3, log_members_limit, "--members"),
        check_range(settings.entries, 1, log_entries_limit, "--entries")})
    if (err)
      return report_failure(err);
  auto cluster = log_cluster::start(log);
  if (!cluster)
    return report_failure(cluster.error());
  LogCatchUpFigures figures;
  figures.set_members(log.members);
  figures.set_outstanding(log.outstanding);
  if (auto err = measure_catch_up(**cluster, settings, figures))
    return report_failure(err);
  return report_figures(figures);
}

} // namespace agora::load
