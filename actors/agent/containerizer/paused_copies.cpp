// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/paused_copies.hpp"

#include "actors/agent/containerizer/app_commands.hpp"
#include "actors/agent/isolation/backup_files.hpp"
#include "actors/agent/sandbox/worked_volumes.hpp"
#include "actors/container/volume_copy.hpp"
#include "runtime/backup/runner_protocol.hpp"

#include <algorithm>

namespace agora {

namespace {

/// Null once it has exited.
const held_container* find_running(containerizer_ptr self,
                                   const container_id& id) {
  const auto* task = find_container(self, id);
  return task != nullptr && task->machine.phase() == container_phase::running
           ? task
           : nullptr;
}

std::vector<volume_copy::writer> writers_of(containerizer_ptr self,
                                            const v1::VolumeWork& work) {
  const auto& work_dir = self->state.options.work_dir;
  auto volumes = worked_volumes(work_dir, work);
  auto is_written = [&](const resource_tag& tag) {
    return !tag.volume()->read_only
           && std::ranges::count(volumes, volume_directory(work_dir, tag),
                                 &worked_volume::directory)
                > 0;
  };
  std::vector<volume_copy::writer> writers;
  for (const auto& [id, container] : self->state.containers) {
    const auto* parent = find_container(self, container.what.parent);
    const auto& top = (parent != nullptr ? *parent : container).what;
    if (!container.end && std::ranges::any_of(top.volumes, is_written))
      writers.push_back({top.container, container.process.shim});
  }
  return writers;
}

/// Takes one copy from its runner's start to its outcome.
struct copy_tender {
  containerizer_ptr self;
  container_id id;
  std::shared_ptr<volume_copy> copy;
  std::filesystem::path files = runner_files(self->state.options.work_dir, id);
  bool has_begun = false;

  void follow_runner() {
    if (find_running(self, id) == nullptr)
      copy->is_over = true;
    if (copy->is_over)
      return;
    if (!has_begun && is_runner_ready(files)) {
      has_begun = true;
      on_thread(self, lane(), std::bind_front(&volume_copy::copy_live, copy),
                std::bind_front(&copy_tender::pause, *this));
    }
    self->delayed_send(
      self, tending_interval,
      actor_continuation{std::bind_front(&copy_tender::follow_runner, *this)});
  }

  /// The writers are looked up only now, because the live copy may take hours.
  void pause(const status& copied) const {
    const auto* task = find_running(self, id);
    if (task == nullptr)
      return;
    if (copied)
      return finish(copied);
    on_thread(
      self, lane(),
      std::bind_front(&volume_copy::copy_paused, copy,
                      writers_of(self, *task->what.config->volume_work)),
      std::bind_front(&copy_tender::finish, *this));
  }

  void finish(const status& err) const {
    // It becomes the target of a link.
    constexpr size_t cause_bytes = 1000;
    auto is_lasting
      = err
        && (code_of(err) == errc::timeout || code_of(err) == errc::store_full);
    const std::string mark = is_lasting ? runner::lasting_failure : "";
    tell_runner(files, err ? mark + "cannot copy the volume: "
                               + text_of(err).substr(0, cause_bytes)
                           : runner::success);
    copy->is_over = true;
  }

  /// With this key, the runner's files are removed only after a pass has ended.
  lane_slot lane() const {
    return {self->state.lanes, "copy " + id.text(), id.text()};
  }
};

} // namespace

void tend_paused_copy(containerizer_ptr self, const container_id& id) {
  const auto& options = self->state.options;
  const auto* task = find_running(self, id);
  if (task == nullptr)
    return;
  copy_tender tender{
    self, id, options.host->plan_copy(task->what, options.gc.disk_headroom)};
  if (!tender.copy)
    return;
  // The writers may not have been taken over yet.
  if (task->reattached)
    return tender.finish(fail(errc::conflict, "the agent has restarted"));
  tender.follow_runner();
}

} // namespace agora
