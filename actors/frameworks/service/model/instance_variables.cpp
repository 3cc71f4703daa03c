// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/instance_variables.hpp"

#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/definition/task_network.hpp"

namespace agora::service {

namespace {

void add_endpoint_variables(task_variables& env, const App& app,
                            const port_list& ports) {
  for (int i = 0; i < ports.size(); ++i) {
    auto inner = std::to_string(inner_port(app, ports, i));
    auto name = variable_name(app.port_definitions(i).name());
    env["ENDPOINT_" + name] = inner;
    if (takes_host_port(app, i))
      env["EP_HOST_" + name] = std::to_string(ports[i]);
    if (has_own_network(app))
      env["EP_CONTAINER_" + name] = inner;
  }
}

} // namespace

task_variables instance_variables(const Spec& spec,
                                  const InstanceRecord& record) {
  // Longer labels are left out, as in Marathon.
  constexpr size_t label_bytes = 512;
  const auto& app = spec.app();
  task_variables env{{"HOST", record.host()},
                     {"MARATHON_APP_ID", app.id()},
                     {"MARATHON_APP_VERSION", format_time(spec.version())}};
  add_resource_variables(env, "MARATHON_APP_RESOURCE_", app);
  if (spec.has_pod())
    add_endpoint_variables(env, app, record.ports());
  else
    add_port_variables(env, app, record.ports());
  if (record.has_number())
    env["AGORA_INSTANCE"] = std::to_string(record.number());
  if (has_image(app))
    env["MARATHON_APP_DOCKER_IMAGE"] = app.container().docker().image();
  auto& names = env["MARATHON_APP_LABELS"];
  for (const auto& [key, value] :
       task_variables(app.labels().begin(), app.labels().end())) {
    if (key.size() > label_bytes || value.size() > label_bytes)
      continue;
    names += (names.empty() ? "" : " ") + variable_name(key);
    env["MARATHON_APP_LABEL_" + variable_name(key)] = value;
  }
  return env;
}

} // namespace agora::service
