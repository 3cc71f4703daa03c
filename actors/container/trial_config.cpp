// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/container/trial_config.hpp"

#include "runtime/validation/volume_work.hpp"

namespace agora {

namespace {

/// Leaves a copy nothing by which it could reach the real app or its data.
void cut_off(container_start& copy) {
  using enum volume_option::kind;
  auto config = std::make_shared<container_config>(*copy.config);
  auto& options = config->options;
  options.network = network_mode::none;
  options.networks.clear();
  options.ports.clear();
  options.privileged = options.shares_pids = false;
  options.shares_ipc = false;
  options.csi_driver.clear();
  options.image_volumes.Clear();
  std::erase_if(options.volumes, [](const volume_option& one) {
    return one.source != tmpfs && one.source != secret
           && (one.source != sandbox
               || one.from.find("..") != std::string::npos);
  });
  config->group = copy.container.text();
  copy.config = std::move(config);
}

} // namespace

container_start configure_trial(const v1::FrameworkInfo& framework,
                                const v1::ExecutorInfo& executor,
                                const v1::TaskInfo& task,
                                const std::string& agent,
                                const container_id& container,
                                const std::filesystem::path& sandbox) {
  auto runner = task;
  auto app = task;
  runner.clear_container();
  runner.clear_command();
  app.clear_volume_work();
  app.mutable_command()->clear_environment();
  // Logs and `exec` must find the runner by the task's id.
  *app.mutable_task_id()->mutable_value() += ".copy";
  for (const auto& one : task.command().environment().variables())
    *(one.name() == repository_variable ? runner : app)
       .mutable_command()
       ->mutable_environment()
       ->add_variables()
      = one;
  auto& work = *runner.mutable_volume_work();
  if (work.restic_is_root() || task.command().has_user())
    runner.mutable_command()->set_user(
      work.restic_is_root() ? "root" : task.command().user());
  work.set_transfer(container.text());
  for (const auto& one : work.volumes())
    *app.add_resources() = scratch_volume(work, one);

  constexpr auto suffix = "-copy";
  auto copy = configure_task(framework, executor, app, agent,
                             container_id{container.text() + suffix},
                             sandbox.native() + suffix);
  cut_off(copy);
  auto start
    = configure_task(framework, executor, runner, agent, container, sandbox);
  auto config = std::make_shared<container_config>(*start.config);
  config->trial_copy = std::make_shared<container_start>(std::move(copy));
  start.config = std::move(config);
  return start;
}

} // namespace agora
