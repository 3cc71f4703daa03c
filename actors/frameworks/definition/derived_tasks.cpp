// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/derived_tasks.hpp"

#include "runtime/process/files/file_commands.hpp"

#include <utility>

namespace agora::service {

void drop_entrypoint(App& task) {
  auto& docker = *task.mutable_container()->mutable_docker();
  for (auto& parameter : std::exchange(*docker.mutable_parameters(), {}))
    if (parameter.key() != "entrypoint")
      *docker.add_parameters() = std::move(parameter);
  if (task.args().empty())
    return;
  auto& none = *docker.add_parameters();
  none.set_key("entrypoint");
  none.set_value("");
}

void drop_instance_keys(App& task) {
  task.clear_port_definitions();
  task.clear_require_ports();
  task.clear_labels();
  if (task.has_docker_rules())
    task.mutable_docker_rules()->Clear();
  // A preemption would fail the release.
  task.clear_preemptible();
  task.clear_priority();
}

void make_idle(App& task) {
  task.clear_cmd();
  task.clear_args();
  for (const auto* word : {files::command_program, files::command_flag, "wait"})
    task.add_args(word);
  drop_entrypoint(task);
  task.clear_init();
}

} // namespace agora::service
