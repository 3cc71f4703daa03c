// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/preparation/step_task.hpp"

#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/definition/derived_tasks.hpp"
#include "actors/frameworks/service/configuration/instance_files.hpp"
#include "actors/frameworks/service/model/pinned_images.hpp"

#include <algorithm>
#include <utility>

namespace agora::service {

namespace {

/// A step would wait for ever for a volume that the old version still has.
void drop_persistent_volumes(AppContainer& container) {
  for (auto& one : std::exchange(*container.mutable_host_volumes(), {}))
    if (!one.has_external()
        && std::ranges::count(container.volumes(), one.host_path(),
                              &AppVolume::container_path)
             == 0)
      *container.add_host_volumes() = std::move(one);
  container.clear_volumes();
}

} // namespace

App task_of_step(const service_scope& scope, const Spec& spec,
                 const address_lists& lists) {
  auto task = spec.app();
  const auto& step = spec.app().before(spec.preparation().step() - 1);
  task.set_cmd(step.cmd());
  *task.mutable_args() = step.args();
  if (has_image(task))
    drop_entrypoint(task);
  if (task.has_container())
    drop_persistent_volumes(*task.mutable_container());
  task.clear_init();
  return without_instance(std::move(task), scope, spec, lists, 0);
}

App task_of_console(const service_scope& scope, const Spec& spec,
                    const address_lists& lists) {
  auto task = spec.app();
  make_idle(task);
  drop_persistent_volumes(*task.mutable_container());
  return without_instance(std::move(task), scope, spec, lists, 0);
}

App without_instance(App task, const service_scope& scope, const Spec& spec,
                     const address_lists& lists, uint32_t number) {
  InstanceRecord unplaced;
  unplaced.mutable_ports()->Resize(task.port_definitions_size(), 0);
  unplaced.set_number(number);
  auto files = render_files(scope, spec, unplaced, lists);
  for (int i = 0; files && i < task.files_size(); ++i)
    if (auto& file = *task.mutable_files(i); file.has_template_()) {
      file.clear_template_();
      file.set_content((*files)[i].content());
    }
  auto variables = catalog_variables(scope, lists);
  variables["MARATHON_APP_ID"] = task.id();
  variables["MARATHON_APP_VERSION"] = format_time(spec.version());
  for (const auto& [name, value] : variables)
    task.mutable_env()->insert({name, value});
  use_pinned_image(spec, task);
  drop_instance_keys(task);
  return task;
}

} // namespace agora::service
