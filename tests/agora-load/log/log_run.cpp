// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/log/log_run.hpp"

#include "runtime/node/command_line.hpp"
#include "runtime/node/node_program.hpp"
#include "tests/agora-load/log/log_cluster.hpp"
#include "tests/agora-load/runs/runs.hpp"

#include <chrono>

namespace agora::load {

namespace {

using clock = std::chrono::steady_clock;

/// Connections, threads and caches are what they stay.
constexpr std::chrono::milliseconds warm_up{1'000};

/// CPU of all processes at one moment.
struct log_usage {
  std::vector<std::chrono::microseconds> members;
  std::chrono::microseconds client{0};
};

result<log_usage> mark_usage(const log_cluster& cluster) {
  log_usage mark;
  for (size_t i = 0; i < cluster.addresses().size(); ++i) {
    auto used = cluster.usage(i);
    if (!used)
      return used.error();
    mark.members.push_back(used->cpu);
  }
  mark.client = own_cpu();
  return mark;
}

double cores(std::chrono::microseconds used, double seconds) {
  return rounded(std::chrono::duration<double>(used).count() / seconds);
}

status measure(log_cluster& cluster, const log_load_settings& settings,
               LogFigures& figures) {
  cluster.clients().keep_outstanding(settings.outstanding);
  cluster.clients().totals().begin(clock::now());
  if (auto err = cluster.run_for(warm_up))
    return err;
  auto before = mark_usage(cluster);
  if (!before)
    return before.error();
  cluster.clients().totals().begin(clock::now());
  if (auto err = cluster.run_for(settings.seconds))
    return err;
  auto counted = cluster.clients().totals().read(clock::now());
  auto after = mark_usage(cluster);
  if (!after)
    return after.error();
  auto leads = cluster.leading_member();
  if (!leads)
    return std::move(leads.error());
  figures.set_seconds(rounded(counted.seconds));
  figures.set_entries(counted.entries);
  figures.set_entries_per_second(
    rounded(static_cast<double>(counted.entries) / counted.seconds));
  figures.set_p50_ms(rounded(counted.p50_ms));
  figures.set_p99_ms(rounded(counted.p99_ms));
  figures.set_worst_ms(rounded(counted.worst_ms));
  figures.set_unknown(counted.unknown);
  std::chrono::microseconds others{0};
  for (size_t i = 0; i < after->members.size(); ++i)
    if (i != *leads)
      others += after->members[i] - before->members[i];
  figures.set_leader_cpu(
    cores(after->members[*leads] - before->members[*leads], counted.seconds));
  figures.set_followers_cpu(cores(others, counted.seconds));
  figures.set_client_cpu(
    cores(after->client - before->client, counted.seconds));
  return {};
}

} // namespace

void add_log_options(command& cmd, log_load_settings& settings) {
  cmd.flags_only();
  cmd.option("--members", settings.members, "members of the log");
  cmd.option("--outstanding", settings.outstanding,
             "requests under way at once, over all connections");
  cmd.option("--connections", settings.connections,
             "connections to each member; 0: one for each request, at most "
               + std::to_string(log_connections_by_default));
  cmd.option("--size", settings.size, "bytes of a value");
  cmd.option("--keys", settings.keys, "registers that are written, by chance");
  cmd.option("--seconds", settings.seconds, "how long, besides a warm-up");
  cmd.option("--directory", settings.directory,
             "where a directory for the members' data is made; it has to be "
             "on a disk; by default, the one for temporary files");
  cmd.option("--retained-entries", settings.retained_entries,
             "applied entries that members keep");
  cmd.option("--retained-bytes", settings.retained_bytes,
             "and their bytes, whichever leaves more out");
  cmd.option("--patience", settings.patience,
             "give up when nothing has changed for so long");
}

status check_range(uint64_t value, uint64_t least, uint64_t most,
                   const std::string& name) {
  if (value >= least && value <= most)
    return {};
  return fail(errc::invalid_config, name + ": from " + std::to_string(least)
                                      + " to " + std::to_string(most));
}

status check_settings(const log_load_settings& settings) {
  for (auto& err :
       {check_range(settings.members, 1, log_members_limit, "--members"),
        check_range(settings.outstanding, 1, log_outstanding_limit,
                    "--outstanding"),
        check_range(settings.connections, 0, connections_limit,
                    "--connections"),
        check_range(settings.size, 0, log_size_limit, "--size"),
        check_range(settings.keys, 1, log_keys_limit, "--keys")})
    if (err)
      return err;
  if (settings.seconds.count() < 1)
    return fail(errc::invalid_config, "--seconds: at least 1s");
  return {};
}

int run_log(const log_load_settings& settings) {
  block_signals();
  if (auto err = check_settings(settings))
    return report_failure(err);
  auto cluster = log_cluster::start(settings);
  if (!cluster)
    return report_failure(cluster.error());
  LogFigures figures;
  figures.set_members(settings.members);
  figures.set_outstanding(settings.outstanding);
  figures.set_connections((*cluster)->connections());
  figures.set_size(settings.size);
  if (auto err = measure(**cluster, settings, figures))
    return report_failure(err);
  return report_figures(figures);
}

} // namespace agora::load
