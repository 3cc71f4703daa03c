// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/state_events.hpp"

#include "actors/frameworks/kit/task_end.hpp"
#include "actors/frameworks/service/model/instance_network.hpp"

#include <algorithm>
#include <memory>

namespace agora::service {

namespace {

/// What the events show. They may be rendered long after the instance is gone.
struct task_state_change {
  json_object task_fields() const {
    return {{"slaveId", agent},
            {"taskId", name.instance + "." + name.task},
            {"taskStatus", v1::TaskState_Name(state)},
            {"message", message},
            {"appId", name.service},
            {"host", host},
            {"ipAddresses", addresses},
            {"ports", ports},
            {"version", format_time(version)}};
  }

  json_object instance_fields() const {
    return {{"instanceId", name.instance},
            {"condition", condition_name(state)},
            {"runSpecId", name.service},
            {"agentId", agent},
            {"host", host},
            {"runSpecVersion", format_time(version)}};
  }

  /// Bounds the size of instance_fields() as JSON.
  size_t instance_bytes() const {
    constexpr size_t fixed_bytes = 130;
    return fixed_bytes + name.instance.size() + name.service.size()
           + escaped_bytes(agent) + escaped_bytes(host);
  }

  /// Bounds the size of task_fields() as JSON.
  size_t task_bytes() const {
    constexpr size_t further_fixed_bytes = 40;
    constexpr size_t address_bytes = 100;
    constexpr size_t port_bytes = 6;
    return instance_bytes() + further_fixed_bytes + name.task.size()
           + escaped_bytes(message) + address_bytes * addresses.size()
           + port_bytes * ports.size();
  }

  static size_t escaped_bytes(const std::string& text) {
    constexpr size_t longest_escape = 6;
    size_t bytes = 0;
    for (const unsigned char c : text)
      bytes += c < ' ' || c > '~' || c == '"' || c == '\\' ? longest_escape : 1;
    return bytes;
  }

  task_name name;
  v1::TaskState state;
  std::string message;
  std::string agent;
  std::string host;
  json_array addresses;
  json_array ports;
  timestamp version;
};

} // namespace

std::string condition_name(v1::TaskState state) {
  if (state == v1::TASK_LOST || state == v1::TASK_GONE_BY_OPERATOR)
    return "Gone";
  auto name = v1::TaskState_Name(state).substr(5);
  std::transform(name.begin() + 1, name.end(), name.begin() + 1, ::tolower);
  return name;
}

void publish_task_state(service_context& context, const task_name& name,
                        const InstanceRecord& record, v1::TaskState state,
                        std::string message) {
  auto change = std::make_shared<const task_state_change>(task_state_change{
    name, state, std::move(message), record.agent_id(), record.host(),
    ip_addresses_view(record), host_ports_view(record), record.version()});
  context.commits.publish(kit::make_lazy_event(
    events::status_update, change->task_bytes(),
    std::bind_front(&task_state_change::task_fields, change), context.now));
  // A pod is running, or has ended, when all of its containers are or have.
  auto is_shared = [&](const InstanceRecord::Task& task) {
    return kit::has_ended(state)
             ? kit::has_ended(task.state())
             : task.state() == state || task.state() == v1::TASK_FINISHED;
  };
  if (std::ranges::all_of(record.tasks(), is_shared))
    context.commits.publish(kit::make_lazy_event(
      events::instance_changed, change->instance_bytes(),
      std::bind_front(&task_state_change::instance_fields, change),
      context.now));
}

} // namespace agora::service
