// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/process_changes.hpp"

#include "actors/agent/containerizer/app_commands.hpp"
#include "actors/agent/containerizer/backup_tasks.hpp"
#include "actors/agent/containerizer/container_phases.hpp"
#include "actors/agent/containerizer/exclusive_ports.hpp"
#include "actors/agent/containerizer/paused_copies.hpp"
#include "actors/agent/containerizer/process/process_spec.hpp"
#include "actors/agent/containerizer/shared_look_ups.hpp"
#include "actors/agent/containerizer/usage/lending.hpp"
#include "actors/agent/containerizer/usage/use_reports.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/contract/stored_wording.hpp"
#include "runtime/process/fetch_protocol.hpp"
#include "runtime/process/shim/shim_record.hpp"

namespace agora {

namespace {

void helper_failed(containerizer_ptr self, const held_container& which,
                   const exit_status& how) {
  v1::TaskCause cause;
  if (how.how == exit_status::kind::signaled)
    cause.set_signal(how.signal);
  else if (how.code == missing_image_exit_code)
    cause.set_kind(v1::TaskCause::IMAGE_MISSING);
  read_last_line(self, which,
                 [self, how, cause, id = which.what.container,
                  text = helper_failure(which)](const std::string& why) {
                   auto said
                     = why.empty() ? "the fetcher " + to_string(how) : why;
                   phase_failed(self, id, text + said, false, cause);
                 });
}

void helper_changed(containerizer_ptr self, const container_id& id,
                    const process_event& event) {
  if (std::holds_alternative<process_started>(event))
    return;
  self->state.processes->forget(key_of(event));
  const auto* which = find_container(self, id);
  const auto* exited = std::get_if<process_exited>(&event);
  if (which == nullptr)
    return;
  end_look_up(self, *which);
  if (exited == nullptr)
    phase_failed(self, id,
                 helper_failure(*which)
                   + std::get<process_start_failed>(event).text);
  else if (exited->status.success())
    phase_done(self, id);
  else if (exited->status.out_of_memory)
    phase_failed(self, id,
                 helper_failure(*which)
                   + "that needs more memory than the task has",
                 false, make_cause(v1::TaskCause::OUT_OF_MEMORY));
  else
    helper_failed(self, *which, exited->status);
}

/// A re-attached container without a record is started anew, unless anything
/// shows that it has run. The shim creates stdout before it executes a command.
void start_failed(containerizer_ptr self, held_container& which,
                  const process_start_failed& how) {
  auto id = which.what.container;
  // The shim's record has only a sentence about an init step.
  if (how.step == to_string(shim::start_step::init))
    return phase_failed(self, id, valid_utf8(how.text), false,
                        stored_wording::cause_in(how.text));
  std::error_code ignored;
  auto has_run = which.reattached
                 && (which.started
                     || (self->state.interrupted_fetches.erase(id) == 0
                         && std::filesystem::exists(
                           which.what.sandbox / "stdout", ignored)));
  // With an errno, the record is there and says why nothing ran.
  if (has_run && how.error_number == 0)
    advance(self, id,
            which.machine.process_exited(
              exit_status::make_unknown(exit_status::cause::record_lost)));
  else
    phase_failed(self, id, "cannot start: " + valid_utf8(how.text),
                 which.reattached,
                 make_cause(how.step == to_string(shim::start_step::execute)
                              ? v1::TaskCause::NOT_EXECUTABLE
                              : v1::TaskCause::OTHER));
}

void process_runs(containerizer_ptr self, held_container& which,
                  const process_started& how) {
  auto id = which.what.container;
  which.process = how;
  // The last agent may have been killed together with the guard of a pause.
  if (how.reattached && self->state.options.host && !which.what.volumes.empty())
    self->state.options.host->thaw(id);
  start_use_meter(self, which);
  if (has_exclusive_ports(self, which.what))
    watch_ports(self);
  if (is_borrower(which))
    watch_lent_room(self);
  if (how.reattached && has_host_files(self, which.what))
    which.networks = self->state.options.host->networks_of(id);
  else if (self->state.options.emulate_networks && which.what.config)
    which.networks
      = self->state.options.emulate_networks(which.what.config->task);
  // Its limits may have changed while it was being launched.
  if (is_isolated(self, which) && !which.what.config->executor.empty()
      && !how.reattached)
    self->state.options.host->resize(id, *which.what.config);
  auto digest = has_host_files(self, which.what)
                    && which.what.config->options.resolves_tag
                  ? self->state.options.host->resolved_digest(id)
                  : "";
  advance(self, id,
          which.machine.process_started(
            {id, how.reattached, which.networks, std::move(digest)}));
  if (self->state.options.host && has_volume_work(which.what)) {
    tend_app_command(self, id);
    tend_paused_copy(self, id);
    tend_stopped_backup(self, id);
  }
}

void process_ended(containerizer_ptr self, held_container& which,
                   const exit_status& how) {
  auto id = which.what.container;
  if (how.out_of_memory && which.what.config)
    which.machine.limit_exceeded(
      v1::TaskStatus::REASON_CONTAINER_LIMITATION_MEMORY,
      "it exceeded its memory limit of "
        + mebibytes(which.what.config->resources.memory_limit));
  if (how.evicted && !how.success())
    evict_borrower(self, id, "its machine ran out of memory");
  if (how.code == 0 || !has_volume_work(which.what))
    return advance(self, id, which.machine.process_exited(how));
  read_last_line(self, which, [self, id, how](const std::string& why) {
    if (auto* held = find_container(self, id))
      advance(self, id, held->machine.process_exited(how, why));
  });
}

} // namespace

void read_last_line(containerizer_ptr self, const held_container& which,
                    const std::function<void(const std::string&)>& then) {
  constexpr int64_t tail_bytes = 2048;
  const auto& options = self->state.options;
  const auto& id = which.what.container;
  // NOLINTNEXTLINE(*.NewDeleteLeaks): it misreads a captured std::function.
  auto give_up = [then](std::string_view output) {
    auto why = trim_blanks(output);
    then(valid_utf8(why.substr(why.rfind('\n') + 1)));
  };
  auto directory = which.machine.phase() == container_phase::pulling
                     ? container_directory(options.work_dir, id.text())
                     : which.what.sandbox;
  self
    ->request(self->state.keepers.maker, options.file_timeout,
              sandbox_read{directory, "stderr", -tail_bytes, tail_bytes})
    .then(
      [give_up](const session::FileChunk& tail) {
        give_up(tail.data());
      },
      [give_up](const caf::error&) {
        give_up({});
      });
}

void process_changed(containerizer_ptr self, const process_event& event) {
  auto& state = self->state;
  const auto& key = key_of(event);
  if (state.strays.contains(key)) {
    if (!std::holds_alternative<process_started>(event)) {
      state.processes->forget(key);
      state.strays.erase(key);
    }
    return;
  }
  auto* which = find_container(self, container_id{key});
  if (which == nullptr) {
    if (auto helped = helped_container(key); !helped.empty())
      helper_changed(self, helped, event);
  } else if (const auto* started = std::get_if<process_started>(&event)) {
    process_runs(self, *which, *started);
  } else if (const auto* exited = std::get_if<process_exited>(&event)) {
    stop_use_meter(self, *which, *exited);
    process_ended(self, *which, exited->status);
  } else {
    start_failed(self, *which, std::get<process_start_failed>(event));
  }
}

} // namespace agora
