// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/copy/paused_copy.hpp"

#include "actors/agent/isolation/backup_files.hpp"
#include "actors/agent/isolation/copy/volume_mirror.hpp"
#include "actors/agent/sandbox/worked_volumes.hpp"
#include "actors/container/pause_ends.hpp"
#include "runtime/backup/runner_protocol.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/isolation/task_pause.hpp"

#include <mutex>

namespace agora {

namespace {

constexpr std::chrono::seconds pause_limit{10};

/// Empty if the container has no cgroup with the freezer of v2.
std::string freezer_of(const cgroups& groups, const container_id& container) {
  for (const auto& group : groups.plan(container.text(), {}))
    if (::access((group.path + "/cgroup.freeze").c_str(), W_OK) == 0)
      return group.path;
  return {};
}

/// No retry helps against these two, so they name the other forms.
status with_other_forms(const status& err) {
  auto code = code_of(err);
  if (code != errc::timeout && code != errc::store_full)
    return err;
  return fail(code, (code == errc::timeout
                       ? "its changes need a pause of over "
                           + std::to_string(pause_limit.count()) + " s"
                       : text_of(err))
                      + "; give `backup` a `command` or `files: stopped`, or "
                        "`files: live` if each file is written only once");
}

struct paused_copy final : volume_copy {
  container_id runner;
  std::filesystem::path files;
  cgroups groups;
  std::string guard_program;
  std::vector<volume_mirror> mirrors;
  /// The passes have stopped shrinking, far above the limit of a pause.
  bool is_hopeless = false;

  /// Repeats the copy for as long as that shortens the pause.
  status copy_live() override {
    constexpr int passes_limit = 5;
    constexpr uint64_t quick_bytes = uint64_t{16} << 20;
    if (auto err = check_room_for(mirrors))
      return with_other_forms(err);
    uint64_t before = UINT64_MAX;
    for (int passes = 0; passes < passes_limit; ++passes) {
      auto began = std::chrono::steady_clock::now();
      auto bytes = update({std::bind_front(&paused_copy::check_wanted, this)});
      if (!bytes)
        return with_other_forms(bytes.error());
      if (*bytes <= quick_bytes)
        break;
      if (*bytes > std::exchange(before, *bytes) / 2) {
        is_hopeless
          = std::chrono::steady_clock::now() - began > 3 * pause_limit;
        break;
      }
    }
    return {};
  }

  status copy_paused(const std::vector<writer>& writers) override {
    using std::chrono::steady_clock;
    if (is_hopeless && !writers.empty())
      return with_other_forms(fail(errc::timeout, "no pause would suffice"));
    // Two backups may pause the same app, and the first would end both pauses.
    // One that hangs on its disk must not hold up the others for good.
    static std::timed_mutex pausing;
    const std::unique_lock turn{pausing, 3 * pause_limit};
    if (auto err = check_wanted())
      return err;
    auto began = steady_clock::now();
    auto deadline = began + pause_limit;
    auto check = [&] {
      return writers.empty() || steady_clock::now() < deadline
               ? check_wanted()
               : fail(errc::timeout, "the pause is over");
    };
    pause_ends::of_process().note(writers, deadline);
    auto err
      = run_while_paused(targets_of(writers), deadline, guard_program, [&] {
          auto bytes = update({check, std::chrono::system_clock::now()});
          return bytes ? status{} : bytes.error();
        });
    pause_ends::of_process().note(writers,
                                  std::min(deadline, steady_clock::now()));
    logfmt::info("containers paused for a backup runner={} containers={} ms={}",
                 runner.text(), writers.size(),
                 (steady_clock::now() - began) / std::chrono::milliseconds{1});
    return err ? with_other_forms(err) : hand_over_copies(files);
  }

  status check_wanted() const {
    return is_over ? fail(errc::shutting_down, "its backup has ended")
                   : status{};
  }

  result<uint64_t> update(const volume_mirror::pass& pass) {
    uint64_t total = 0;
    for (auto& mirror : mirrors) {
      auto bytes = mirror.update(pass);
      if (!bytes)
        return bytes;
      total += *bytes;
    }
    return total;
  }

  std::vector<pause_target>
  targets_of(const std::vector<writer>& writers) const {
    std::vector<pause_target> targets;
    targets.reserve(writers.size());
    for (const auto& [container, shim] : writers)
      targets.push_back({freezer_of(groups, container), shim});
    return targets;
  }
};

} // namespace

std::shared_ptr<volume_copy>
make_paused_copy(const std::filesystem::path& work_dir,
                 const container_start& runner, const cgroups& groups,
                 double headroom, const std::string& guard_program) {
  auto files = runner_files(work_dir, runner.container);
  if (std::error_code none;
      read_symlink(files / runner::form, none) != runner::paused_form)
    return nullptr;
  auto copy = std::make_shared<paused_copy>();
  copy->runner = runner.container;
  copy->files = files;
  copy->groups = groups;
  copy->guard_program = guard_program;
  for (const auto& volume :
       worked_volumes(work_dir, *runner.config->volume_work))
    copy->mirrors.push_back(
      {volume.directory, copy_of_volume(files, volume.name), headroom});
  return copy;
}

void thaw_container(const cgroups& groups, const container_id& container) {
  resume_task({freezer_of(groups, container)});
}

} // namespace agora
