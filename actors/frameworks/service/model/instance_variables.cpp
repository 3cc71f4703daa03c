// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/instance_variables.hpp"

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
  const auto& app = spec.app();
  task_variables env{{"HOST", record.host()},
                     {"MARATHON_APP_ID", app.id()},
                     {"MARATHON_APP_VERSION", format_time(spec.version())}};
  add_marathon_variables(env, app);
  if (spec.has_pod())
    add_endpoint_variables(env, app, record.ports());
  else
    add_port_variables(env, app, record.ports());
  if (record.has_number())
    env["AGORA_INSTANCE"] = std::to_string(record.number());
  return env;
}

} // namespace agora::service
