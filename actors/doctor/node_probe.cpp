// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/node_probe.hpp"

#include "actors/doctor/disk_trend.hpp"
#include "runtime/base/recent_log.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/contract/program_build.hpp"
#include "runtime/security/security_counters.hpp"
#include "runtime/workers/job_lane.hpp"
#include "runtime/workers/runtime_report.hpp"

#include <caf/typed_event_based_actor.hpp>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <set>

namespace agora::doctor {

namespace {

using std::chrono::steady_clock;

/// A disk is measured this often, and after a report that had an older
/// measurement than `fresh_measurement`.
constexpr std::chrono::seconds measure_interval{10};
constexpr std::chrono::seconds fresh_measurement{2};
/// A measurement or a peer's report is not used for longer.
constexpr std::chrono::seconds report_ttl{15};

int64_t own_clock_ns() {
  return to_nanoseconds(std::chrono::system_clock::now());
}

int64_t nanoseconds_of(int64_t seconds) {
  constexpr int64_t second = 1'000'000'000;
  // A certificate may last until the year 9999.
  return std::clamp<int64_t>(seconds, 0, INT64_MAX / second) * second;
}

using probe_actor = caf::typed_actor<
  // INTERNAL: time to measure.
  caf::reacts_to<caf::tick_atom>>;

struct probe_state {
  static inline const char* name = "disk probe";
};

probe_actor::behavior_type
disk_probe(probe_actor::stateful_pointer<probe_state> self,
           const std::function<void()>& start_jobs) {
  self->delayed_send(self, measure_interval, caf::tick_atom::value);
  return {[self, start_jobs](caf::tick_atom) {
    start_jobs();
    self->delayed_send(self, measure_interval, caf::tick_atom::value);
  }};
}

} // namespace

struct node_probe::disk_cell : std::enable_shared_from_this<disk_cell> {
  std::string directory;
  std::mutex mutex;
  struct statvfs usage {};
  int error = 0;
  std::optional<steady_clock::time_point> measured;
  disk_trend trend;
  /// A mount that hangs must not hold up the others, or the node's exit. So
  /// each has a lane, and a job keeps its cell alive.
  job_lane lane{"disk measurements", {.waiting = 1}};

  /// Of all probes. A node has one, so the list does not grow.
  static inline std::vector<std::weak_ptr<disk_cell>> all;
  static inline std::mutex all_mutex;

  void start_job() {
    if (!lane.is_busy(directory))
      lane.post(std::bind_front(&disk_cell::measure, shared_from_this()),
                {.key = directory});
  }

  void measure() {
    struct statvfs latest {};
    auto read = [&](const std::filesystem::path& path) {
      return ::statvfs(path.c_str(), &latest) == 0 ? 0 : errno;
    };
    auto failure = read(directory);
    // The node may not have made it yet.
    if (failure == ENOENT)
      failure = read(std::filesystem::path{directory}.parent_path());
    const std::lock_guard guard{mutex};
    usage = latest;
    error = failure;
    measured = steady_clock::now();
    if (failure == 0)
      trend.add(*measured, latest.f_bavail * latest.f_frsize);
  }

  /// @param listed The file systems that `report` has already.
  void add_to(NodeReport& report, std::set<uint64_t>& listed) {
    const std::lock_guard guard{mutex};
    if (measured && steady_clock::now() - *measured > fresh_measurement)
      start_job();
    if (usage.f_fsid != 0 && !listed.insert(usage.f_fsid).second)
      return;
    auto& disk = *report.add_disks();
    disk.set_directory(directory);
    if (!measured || steady_clock::now() - *measured > report_ttl)
      return disk.set_problem("the file system does not respond");
    if (error != 0)
      return disk.set_problem(std::generic_category().message(error));
    disk.set_total_bytes(usage.f_blocks * usage.f_frsize);
    disk.set_free_bytes(usage.f_bavail * usage.f_frsize);
    disk.set_total_inodes(usage.f_files);
    disk.set_free_inodes(usage.f_favail);
    if (auto left = trend.full_in())
      disk.set_full_in_seconds(left->count());
  }
};

std::optional<NodeReport> read_report(const std::string& message,
                                      int64_t now_ns) {
  NodeMessage parsed;
  if (message.size() > 2 * logfmt::recent_bytes
      || !parsed.ParseFromString(message) || !parsed.has_report())
    return std::nullopt;
  auto report = parsed.report();
  auto theirs = std::max<int64_t>(report.clock_ns(), 0);
  auto asked = std::min(std::max<int64_t>(parsed.asked_ns(), 0), now_ns);
  report.set_clock_offset_ns(theirs - std::clamp(theirs, asked, now_ns));
  return report;
}

node_probe::node_probe(const std::vector<std::filesystem::path>& directories,
                       std::function<void(NodeReport&)> complete)
  : complete_(std::move(complete)) {
  const std::lock_guard guard{disk_cell::all_mutex};
  for (const auto& directory : directories) {
    auto& cell = disks_.emplace_back(std::make_shared<disk_cell>());
    cell->directory = directory.string();
    disk_cell::all.emplace_back(cell);
    cell->start_job();
  }
}

owned_actor node_probe::spawn_timer(caf::actor_system& system) const {
  const std::function<void()> start_jobs = [disks = disks_] {
    for (const auto& cell : disks)
      cell->start_job();
  };
  return own_actor(system.spawn(disk_probe, start_jobs));
}

double node_probe::fullest_disk() {
  auto used = [](uint64_t free, uint64_t total) {
    return total == 0
             ? 0
             : 1 - static_cast<double>(free) / static_cast<double>(total);
  };
  double most = 0;
  const std::lock_guard list_guard{disk_cell::all_mutex};
  for (const auto& weak : disk_cell::all)
    if (auto cell = weak.lock()) {
      const std::lock_guard guard{cell->mutex};
      most = std::max({most, used(cell->usage.f_bavail, cell->usage.f_blocks),
                       used(cell->usage.f_favail, cell->usage.f_files)});
    }
  return most;
}

NodeReport node_probe::report() const {
  NodeReport made;
  made.set_clock_ns(own_clock_ns());
  made.set_software(own_software());
  std::set<uint64_t> listed;
  for (const auto& cell : disks_)
    cell->add_to(made, listed);
  const auto& totals = security_totals();
  made.set_certificate_since_ns(nanoseconds_of(totals.node_since));
  made.set_certificate_until_ns(nanoseconds_of(totals.node_expiry));
  made.set_http_certificate_until_ns(nanoseconds_of(totals.http_expiry));
  const auto runtime = runtime_report();
  for (const auto& actor : runtime.actors())
    if (actor.has_stuck_ns())
      *made.add_stuck_actors() = actor;
  if (complete_)
    complete_(made);
  return made;
}

std::string node_probe::request() {
  NodeMessage message;
  message.set_asked_ns(own_clock_ns());
  return message.SerializeAsString();
}

std::string node_probe::answer(const std::string& message) const {
  NodeMessage parsed;
  if (!parsed.ParseFromString(message) || parsed.has_report())
    return {};
  *parsed.mutable_report() = report();
  if (parsed.wants_log())
    for (auto& line : logfmt::recent_lines())
      parsed.mutable_report()->add_log(std::move(line));
  return parsed.SerializeAsString();
}

std::string node_probe::take(uint32_t peer, const std::string& message) {
  auto theirs = read_report(message, own_clock_ns());
  if (!theirs)
    return answer(message);
  auto now = steady_clock::now();
  const std::lock_guard guard{mutex_};
  std::erase_if(peers_, [&](const auto& entry) {
    return entry.second.first < now;
  });
  peers_[peer] = {now + report_ttl, std::move(*theirs)};
  return {};
}

std::string node_probe::masters(uint32_t own_number) const {
  Reports all;
  all.set_clock_ns(own_clock_ns());
  (*all.mutable_masters())[own_number] = report();
  const std::lock_guard guard{mutex_};
  for (const auto& [number, kept] : peers_)
    if (steady_clock::now() <= kept.first)
      all.mutable_masters()->insert({number, kept.second});
  return all.SerializeAsString();
}

} // namespace agora::doctor
