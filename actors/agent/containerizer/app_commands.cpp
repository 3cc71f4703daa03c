// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/app_commands.hpp"

#include "actors/agent/containerizer/process_changes.hpp"
#include "actors/agent/isolation/backup_files.hpp"
#include "runtime/backup/runner_protocol.hpp"
#include "runtime/process/container_names.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/validation/volume_work.hpp"

#include <fcntl.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// A link to the id of the command's container, so that a restarted agent does
/// not run the command again.
constexpr auto command_link = "command";

/// Without pipefail, `pg_dumpall | gzip` succeeds whatever the dump does. Bash
/// stands in for an sh that lacks it, with the echo of that sh. Without both, a
/// backup fails, but those that exist can still be loaded and tried.
v1::CommandInfo with_pipefail(const v1::VolumeWork& work) {
  const auto& text = work.command();
  v1::CommandInfo command;
  command.set_value(text);
  auto pipe = text.find('|');
  while (pipe != std::string::npos && text[pipe + 1] == '|')
    pipe = text.find('|', pipe + 2);
  if (pipe == std::string::npos)
    return command;
  constexpr auto script = R"sh(
(set -o pipefail) 2>/dev/null && exec /bin/sh -o pipefail -c "$1"
command -v bash >/dev/null && exec bash --posix -O xpg_echo -o pipefail -c "$1"
[ "$2" = BACKUP ] || exec /bin/sh -c "$1"
echo "neither sh nor bash has pipefail here, so a failure within its pipe" \
  "would go unnoticed; join the programs by && and a file instead" >&2
exit 1)sh";
  command.set_shell(false);
  command.set_value("/bin/sh");
  for (const auto* word : {"sh", "-c", script, "sh", text.c_str(),
                           v1::VolumeWork::Type_Name(work.type()).c_str()})
    command.add_arguments(word);
  return command;
}

const held_container* find_app_of(containerizer_ptr self,
                                  const container_config& task) {
  if (task.trial_copy)
    return find_container(self, task.trial_copy->container);
  const auto& work = *task.volume_work;
  for (const auto& [id, app] : self->state.containers)
    if (const auto& theirs = app.what.config;
        theirs && !theirs->volume_work && !app.end && !theirs->task.empty()
        && theirs->task == work.task_id().value()
        && theirs->framework == work.framework_id().value()
        && theirs->confinement.tenant() == task.confinement.tenant())
      return &app;
  return nullptr;
}

/// @returns the command's container; empty if it has not been started.
container_id start_app_command(containerizer_ptr self,
                               const container_start& task,
                               const fs::path& files) {
  const auto* app = find_app_of(self, *task.config);
  if (app == nullptr)
    return {};
  auto config = std::make_shared<container_config>();
  config->confinement = app->what.config->confinement;
  config->volume_work = task.config->volume_work;
  config->fifo_directory = files;
  container_start start;
  start.parent = app->what.container;
  start.container = container_id{nested_key(
    start.parent.text(),
    "backup-" + std::to_string(std::hash<container_id>{}(task.container)))};
  start.sandbox = app->what.sandbox;
  start.shares_sandbox = true;
  start.command = with_pipefail(*config->volume_work);
  start.user = app->what.config->user;
  start.config = std::move(config);
  if (::symlink(start.container.text().c_str(), (files / command_link).c_str())
      != 0)
    return {};
  self->state.nested[start.parent].push_back(start.container);
  return add_container(self, start, {}) ? container_id{} : start.container;
}

/// For runner::end; empty while the command runs.
std::string outcome_of(const held_container* command) {
  if (command == nullptr)
    return "could not run: it needs a running task with /bin/sh";
  const auto* exited
    = command->end ? std::get_if<container_exited>(&*command->end) : nullptr;
  if (exited == nullptr)
    return {};
  return exited->status.success() ? runner::success : to_string(exited->status);
}

/// A trial's copy has no executor, so this ends and forgets it with its runner.
void follow_runner(containerizer_ptr self, const container_id& task,
                   const container_id& id) {
  auto* copy = find_container(self, id);
  const auto* runner = find_container(self, task);
  if (copy == nullptr)
    return;
  if (runner == nullptr || runner->end) {
    if (copy->end)
      return self->send(self, containers_forget{{id}, {}});
    advance(self, id, copy->machine.signal(kill_mode::kill));
  }
  self->delayed_send(self, tending_interval,
                     actor_continuation{[self, task, id] {
                       follow_runner(self, task, id);
                     }});
}

/// Starts a trial's copy, and tells the runner if that fails or ends.
/// @returns whether the copy runs.
bool tend_copy(containerizer_ptr self, const held_container& task,
               const fs::path& files) {
  const auto& wanted = *task.what.config->trial_copy;
  const auto* copy = find_container(self, wanted.container);
  if (task.reattached) {
    tell_runner(files, "could not run, because the agent has restarted");
  } else if (std::error_code none; fs::is_symlink(files / runner::end, none)) {
    return false;
  } else if (copy == nullptr) {
    auto start = wanted;
    start.secrets = task.what.secrets;
    static_cast<void>(
      add_container(self, std::move(start), {}, [files](const status& err) {
        if (err)
          tell_runner(files, "could not run, because its copy " + text_of(err));
      }));
    follow_runner(self, task.what.container, wanted.container);
  } else if (copy->end) {
    read_last_line(self, *copy, [files](const std::string& line) {
      tell_runner(
        files, "could not run, because the app has ended on the restored data: "
                 + line);
    });
  } else {
    return copy->machine.phase() == container_phase::running;
  }
  return false;
}

} // namespace

bool is_runner_ready(const fs::path& files) {
  const unique_fd log{
    ::open((files / runner::log).c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC)};
  return static_cast<bool>(log);
}

bool tell_runner(const fs::path& files, const std::string& outcome) {
  return ::symlink(outcome.c_str(), (files / runner::end).c_str()) == 0
         || errno == EEXIST;
}

void tend_app_command(containerizer_ptr self, const container_id& id,
                      container_id command) {
  auto files = runner_files(self->state.options.work_dir, id);
  if (std::error_code none; command.empty())
    command
      = container_id{fs::read_symlink(files / command_link, none).string()};
  const auto* task = find_container(self, id);
  auto is_over = task == nullptr || task->end
                 || !(task->what.config->trial_copy
                      || runs_in_app(*task->what.config->volume_work));
  if (!is_over && is_runner_ready(files)
      && (!task->what.config->trial_copy || tend_copy(self, *task, files))) {
    if (command.empty())
      command = start_app_command(self, task->what, files);
    auto outcome = outcome_of(find_container(self, command));
    is_over = !outcome.empty() && tell_runner(files, outcome);
  }
  if (!is_over)
    self->delayed_send(self, tending_interval,
                       actor_continuation{[self, id, command] {
                         tend_app_command(self, id, command);
                       }});
  else if (!command.empty())
    erase_container(self, command);
}

} // namespace agora
