// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/checks.hpp"
#include "actors/doctor/firewall_checks.hpp"
#include "actors/doctor/volume_facts.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora::doctor {

namespace {

using namespace std::chrono_literals;
using std::chrono::days;
using std::chrono::nanoseconds;

/// A node's times may be anything, and must not overflow.
nanoseconds time_between(int64_t from_ns, int64_t to_ns) {
  return nanoseconds{std::max<int64_t>(to_ns, 0)
                     - std::max<int64_t>(from_ns, 0)};
}

double free_percent(uint64_t free, uint64_t total) {
  // Some file systems have no limit of inodes, and report 0.
  return total == 0
           ? 100
           : 100 * static_cast<double>(free) / static_cast<double>(total);
}

struct node_examiner {
  Diagnosis& out;
  std::string subject;
  /// By the clock of the master that answered.
  int64_t now_ns;
  bool is_master = false;

  void add(bool is_critical, std::string_view check, const std::string& problem,
           const std::string& remedy) const {
    add_finding(out, is_critical ? Finding::CRITICAL : Finding::WARNING, check,
                subject, problem, remedy);
  }

  void examine(const NodeReport::Disk& disk) const {
    if (disk.has_problem())
      return add_finding(out, Finding::UNCHECKED, "disk", subject,
                         disk.directory() + ": " + disk.problem(),
                         "Check that its file system is mounted and responds.");
    auto bytes = free_percent(disk.free_bytes(), disk.total_bytes());
    auto inodes = free_percent(disk.free_inodes(), disk.total_inodes());
    constexpr uint64_t ample_bytes = uint64_t{20} << 30;
    auto least
      = disk.free_bytes() < ample_bytes ? std::min(bytes, inodes) : inodes;
    // However large its disk, an agent stops apps and evicts data at 90 %.
    auto is_low = 100 - std::min(bytes, inodes) >= 100 * nearly_full;
    const std::chrono::seconds left{disk.full_in_seconds()};
    auto fills = is_master && left > 0s && left < days{1};
    if (!is_low && !fills)
      return;
    auto problem
      = fmt::format("{} has {} MiB free ({:.0f} %)", disk.directory(),
                    disk.free_bytes() >> 20, bytes);
    if (inodes < bytes)
      problem += fmt::format(", and {:.0f} % of its inodes", inodes);
    if (fills)
      problem += "; at this rate it is full in " + rough_duration(left);
    add(
      least < 2 || (fills && left < 1h), "disk", problem,
      is_master
        ? "Free space or enlarge the disk: a master stops if its log cannot "
          "be written. Lower --history-size or --backup-keep to use less."
        : "Free space or enlarge the disk. `agora volumes` shows what volumes "
          "hold. Lower --sandbox-age, and give tasks that write much a "
          "`disk` limit.");
  }

  void examine(const NodeReport::Backups& backups, int64_t clock_ns) const {
    if (backups.interval_ns() == 0)
      return;
    auto age = time_between(backups.has_newest_ns() ? backups.newest_ns()
                                                    : backups.started_ns(),
                            clock_ns);
    if (age.count() / 2 <= backups.interval_ns() && backups.problem().empty())
      return;
    auto problem = backups.has_newest_ns()
                     ? "its newest backup is " + rough_duration(age) + " old"
                     : "it has no backup";
    if (!backups.problem().empty())
      problem += "; the last attempt failed: " + backups.problem();
    add(
      false, "backup", problem,
      "Run `agora backup FILE` now. Then check its --backup-dir and its log.");
  }

  void examine_uploads(const NodeReport::Backups& backups,
                       int64_t clock_ns) const {
    const auto& sent = backups.uploads();
    auto age
      = time_between(std::max(sent.newest_ns(), sent.started_ns()), clock_ns);
    auto is_late = backups.has_uploads() && backups.interval_ns() > 0
                   && age.count() / 2 > backups.interval_ns();
    if (is_late || !sent.problem().empty())
      add_finding(
        out, Finding::WARNING, "backup", "repository " + sent.repository(),
        sent.problem().empty()
          ? subject + " has sent no backup for " + rough_duration(age)
          : subject + " cannot back the cluster up there: " + sent.problem(),
        "Repair the repository, and test it with `agora backup --to "
          + sent.repository() + "`.");
  }

  /// It is critical in the last seventh of `notice`.
  void examine_expiry(const std::string& what, int64_t until_ns,
                      nanoseconds notice, const char* remedy) const {
    auto left = time_between(now_ns, until_ns);
    if (until_ns != 0 && left < notice)
      add(left<notice / 7, "certificate", left> 0s
            ? what + " expires in " + rough_duration(left)
            : what + " expired " + rough_duration(-left) + " ago",
          remedy);
  }

  void examine(const NodeReport& report) const {
    for (const auto& root : report.unusable_disks())
      add(true, "disk", root + " is unusable",
          "Repair or mount it; `agora agents` has the reason.");
    if (!report.has_clock_ns())
      return add_unchecked(
        out, subject, "it has not reported its disks, clock and certificates");
    add_stuck_actors(out, subject, report.stuck_actors());
    for (const auto& disk : report.disks())
      if (std::ranges::count(report.unusable_disks(), disk.directory()) == 0)
        examine(disk);
    if (auto skew = std::chrono::abs(nanoseconds{report.clock_offset_ns()});
        skew > 2s)
      add(skew > 5min, "clock",
          fmt::format("its clock is {} {} the leader's", rough_duration(skew),
                      report.clock_offset_ns() > 0 ? "ahead of" : "behind"),
          "Run NTP on both machines: schedules, tokens and certificates depend "
          "on the time.");
    // It is renewed after half of its life, however short that is.
    auto life = time_between(report.certificate_since_ns(),
                             report.certificate_until_ns());
    examine_expiry("its certificate", report.certificate_until_ns(),
                   std::min<nanoseconds>(life / 3, days{14}),
                   "Replace it if it is your site's. Otherwise the node's log "
                   "says why it was not renewed.");
    examine_expiry("its HTTP certificate", report.http_certificate_until_ns(),
                   days{14}, "Replace the file of its --http-cert.");
    examine(report.backups(), report.clock_ns());
    examine_uploads(report.backups(), report.clock_ns());
    if (!report.history_problem().empty())
      add(false, "history",
          "its history is not recorded: " + report.history_problem(),
          "Check its --history-dir and its log.");
    if (const auto& why = report.log_shipping_problem(); !why.empty())
      add(false, "log-shipping", "its log shipping fails: " + why,
          "Check the receiver, and the agent's --otlp-logs and its log.");
  }
};

/// One master that backs up to another disk is enough.
void examine_backup_plan(const Reports& reports, Diagnosis& out) {
  auto is_scheduled = false;
  for (const auto& [number, one] : reports.masters()) {
    if (one.backups().interval_ns() == 0)
      continue;
    if (!one.backups().shares_disk() || one.backups().has_uploads())
      return;
    is_scheduled = true;
  }
  add_finding(out, is_scheduled ? Finding::NOTE : Finding::WARNING, "backup",
              "masters",
              is_scheduled ? "their backups are on the same disks as their logs"
                           : "none that answered makes scheduled backups",
              is_scheduled ? "Run `agora backup --to REPOSITORY`, or put "
                             "--backup-dir on another disk."
                           : "Set --backup-interval.");
}

template <class Map>
const NodeReport& report_in(const Map& all, const typename Map::key_type& key) {
  auto found = all.find(key);
  return found != all.end() ? found->second : NodeReport::default_instance();
}

} // namespace

void examine_nodes(const Snapshot& seen, Diagnosis& out) {
  if (!seen.has_reports())
    return;
  const auto& reports = seen.reports();
  auto now_ns = reports.clock_ns();
  for (const auto& one : seen.masters().masters())
    if (one.connected())
      node_examiner{out, subject_of(one), now_ns, true}.examine(
        report_in(reports.masters(), one.number()));
  auto has_cut_paths = std::ranges::count(out.findings(), std::string{"tunnel"},
                                          &Finding::subject)
                       > 0;
  for (const auto& one : seen.agents().agents()) {
    if (one.state() != "attached" || seen.is_old())
      continue;
    const auto& report = report_in(reports.agents(), one.info().id().value());
    node_examiner{out, subject_of(one), now_ns}.examine(report);
    examine_firewall(report.firewall(), subject_of(one), has_cut_paths, out);
  }
  examine_backup_plan(reports, out);
  const node_examiner cluster{out, "cluster", now_ns};
  const auto& security = seen.status().security();
  cluster.examine_expiry("its CA", security.ca_expires_ns(), days{90},
                         "Run `agora security rotate`.");
  if (auto age = time_between(security.rotation_started_ns(), now_ns);
      security.waiting() > 0 && age > 1h)
    cluster.add(false, "rotation",
                "a key rotation has run for " + rough_duration(age),
                "`agora status` says what it waits for.");
}

} // namespace agora::doctor
