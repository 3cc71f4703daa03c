// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/master/scheduled_backups.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/node/command_line.hpp"
#include "storage/backup/backup_schedule.hpp"

#include <caf/scoped_actor.hpp>
#include <sys/stat.h>

#include <algorithm>

namespace agora::backup {

namespace {

using std::chrono::steady_clock;
using std::chrono::system_clock;

constexpr std::chrono::seconds log_timeout{20};

bool share_disk(const std::filesystem::path& one,
                const std::filesystem::path& other) {
  struct stat left {};
  struct stat right {};
  return ::stat(one.c_str(), &left) == 0 && ::stat(other.c_str(), &right) == 0
         && left.st_dev == right.st_dev;
}

/// Copies of a stale state would look fresh, and rotate out the older states.
status check_current(const session::LogStatus& log) {
  if (log.number() == 0 || log.cluster_id().empty())
    return fail(errc::conflict, "this master is not a member of a cluster");
  if (log.has_divergence())
    return fail(errc::conflict,
                "this master has diverged; see `agora masters`");
  if (log.leader() == 0)
    return fail(errc::conflict,
                "this master knows no leader, so its state may be stale");
  return {};
}

template <class Answer, class Question>
result<Answer> ask_own_log(const own_log& log, const Question& question) {
  result<Answer> answer
    = fail(errc::timeout, "this master's log does not answer");
  if (log.stop.stop_requested())
    return answer;
  const caf::scoped_actor self{log.system, true};
  self->request(log.actor, log_timeout, question)
    .receive(
      [&](Answer& given) {
        answer = std::move(given);
      },
      [&](caf::error& reason) {
        if (code_of(reason) != errc::none)
          answer = std::move(reason);
      });
  return answer;
}

struct schedule_worker {
  directory_options options;
  std::filesystem::path data;
  own_log log;
  std::shared_ptr<status_cell> published;
  schedule_status state;

  void measure(const backup_directory& directory) {
    state.shares_disk = share_disk(options.path, data);
    state.files = state.bytes = 0;
    if (auto all = directory.list())
      for (const auto& one : *all) {
        ++state.files;
        state.bytes += one.bytes;
      }
  }

  /// Finds the backups from before a restart.
  void recover() {
    auto own = log.log_status();
    if (!own)
      return;
    const backup_directory directory{options, own->cluster_id(), own->uid()};
    if (auto found = directory.newest_intact())
      state.newest = found->made;
    measure(directory);
    published->set(state);
  }

  result<stored_backup> write(const backup_directory& directory, wall_time now,
                              const std::string& label = {}) const {
    auto made = directory.add(log.parts(), now, label);
    if (made)
      logfmt::info("backup written path={} bytes={}", made->path.string(),
                   made->bytes);
    return made;
  }

  status back_up() {
    auto own = log.current_status();
    if (!own)
      return own.error();
    const backup_directory directory{options, own->cluster_id(), own->uid()};
    auto now = system_clock::now();
    auto made = write(directory, now);
    if (made)
      state.newest = now;
    auto bad = made ? directory.rotate() : made.error();
    measure(directory);
    return bad;
  }

  status back_up_before(uint32_t version) const {
    auto own = log.log_status();
    if (!own)
      return own.error();
    // Another leader may have raised the version since the order.
    if (own->leader() != own->number())
      return fail(errc::not_leader, "this master no longer leads");
    auto made
      = write({options, own->cluster_id(), own->uid()}, system_clock::now(),
              "-before-version-" + std::to_string(version));
    return made ? status{} : made.error();
  }

  /// Waits for `pause`, and meanwhile makes the backups that a raise orders.
  /// @returns false as soon as the thread must stop.
  bool serve_raises(std::chrono::nanoseconds pause) {
    auto deadline = steady_clock::now() + pause;
    while (auto version = published->gate().await_order(log.stop, deadline)) {
      auto bad = back_up_before(version);
      if (log.stop.stop_requested())
        break;
      published->gate().finish(bad, steady_clock::now());
      if (!bad)
        continue;
      ++state.failures;
      published->set(state);
      logfmt::warn("backup failed; the cluster version is not raised yet "
                   "reason={}",
                   text_of(bad));
    }
    return !log.stop.stop_requested();
  }

  void operator()(std::stop_token token) {
    log.stop = std::move(token);
    while (state.interval.count() == 0)
      if (!serve_raises(std::chrono::hours{1}))
        return;
    recover();
    uint32_t failures = 0;
    // No sleep of a healthy schedule is longer, since the clock may be set.
    auto poll = retry_pause(state.interval, 0);
    auto pause = poll;
    while (serve_raises(pause)) {
      pause = std::min(poll, time_until_due(state, system_clock::now()));
      if (pause.count() > 0)
        continue;
      auto bad = back_up();
      if (log.stop.stop_requested())
        return;
      state.problem = bad ? text_of(bad) : "";
      failures = bad ? failures + 1 : 0;
      if (bad) {
        ++state.failures;
        logfmt::warn("backup failed; trying again reason={}", state.problem);
      }
      published->set(state);
      pause = retry_pause(state.interval, failures);
    }
  }
};

} // namespace

result<session::LogStatus> own_log::log_status() const {
  return ask_own_log<session::LogStatus>(*this, session::GetLogStatus{});
}

result<session::LogStatus> own_log::current_status() const {
  auto own = log_status();
  if (auto bad = own ? check_current(*own) : status{})
    return bad;
  return own;
}

part_reader own_log::parts() const {
  return std::bind_front(ask_own_log<session::BackupPart, session::ReadBackup>,
                         *this);
}

void add_schedule_options(command& cmd, schedule_settings& settings) {
  cmd.option("--backup-dir", settings.directory.path,
             "directory for scheduled backups, if not WORK_DIR/backups");
  cmd.option("--backup-interval", settings.interval,
             "time between scheduled backups; 0: none");
  cmd.option("--backup-keep", settings.directory.keep,
             "how many of its scheduled backups this master keeps");
}

status check_schedule(const schedule_settings& settings,
                      const std::filesystem::path& data) {
  if (settings.directory.keep == 0)
    return fail(
      errc::invalid_config,
      "backup-keep: at least 1; --backup-interval 0 turns backups off");
  auto normal = [](const std::filesystem::path& path) {
    std::error_code ignored;
    return (std::filesystem::absolute(path, ignored) / "")
      .lexically_normal()
      .string();
  };
  const auto& path = settings.directory.path;
  if (!path.empty() && normal(path).starts_with(normal(data)))
    return fail(errc::invalid_config, "backup-dir: must be outside "
                                        + data.string()
                                        + ", which a restore replaces");
  return {};
}

std::jthread start_schedule(schedule_settings settings,
                            const std::filesystem::path& work_dir,
                            const std::filesystem::path& data,
                            caf::actor_system& system, log_actor log,
                            std::shared_ptr<status_cell> published) {
  if (settings.directory.path.empty())
    settings.directory.path = work_dir / "backups";
  schedule_status state;
  state.interval = settings.interval;
  state.directory = settings.directory.path;
  state.started = system_clock::now();
  published->set(state);
  return std::jthread{schedule_worker{std::move(settings.directory),
                                      data,
                                      {system, std::move(log)},
                                      std::move(published),
                                      std::move(state)}};
}

} // namespace agora::backup
