// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/protocol/legacy_json.hpp"

#include "runtime/base/words.hpp"
#include "runtime/validation/framework_roles.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>

namespace agora::mesos {

namespace {

/// Appends the items of a Resource or an Attribute that is not a scalar.
template <class Value>
void append_items(const Value& value, std::vector<std::string>& items) {
  for (const auto& range : value.ranges().range())
    items.push_back(std::to_string(range.begin()) + "-"
                    + std::to_string(range.end()));
  items.insert(items.end(), value.set().item().begin(),
               value.set().item().end());
}

std::string items_text(v1::Value::Type type,
                       const std::vector<std::string>& items) {
  auto text = join_words(items, ", ");
  return type == v1::Value::RANGES ? "[" + text + "]" : "{" + text + "}";
}

void write_amount(json_stream& out, const wire_resources& list,
                  std::string_view name) {
  double sum = 0;
  auto type = v1::Value::SCALAR;
  std::vector<std::string> items;
  for (const auto& resource : list)
    if (resource.name() == name) {
      type = resource.type();
      sum += resource.scalar().value();
      append_items(resource, items);
    }
  out.key(name);
  if (type == v1::Value::SCALAR)
    out.number(std::round(sum * 1000) / 1000);
  else
    out.text(items_text(type, items));
}

void write_status(json_stream& out, const v1::TaskStatus& status) {
  out.object().key("state").text(v1::TaskState_Name(status.state()));
  out.key("timestamp").number(status.timestamp());
  if (status.has_labels())
    write_messages(out.key("labels"), status.labels().labels());
  if (status.has_container_status())
    out.key("container_status").message(status.container_status());
  if (status.has_healthy())
    out.key("healthy").boolean(status.healthy());
  out.end();
}

/// What is unreserved, and the reservations of each role.
std::pair<wire_resources, std::map<std::string, wire_resources>>
split_by_role(const wire_resources& list) {
  wire_resources unreserved;
  std::map<std::string, wire_resources> reserved;
  for (const auto& resource : list) {
    const auto& stack = resource.reservations();
    *(stack.empty() ? unreserved : reserved[stack.rbegin()->role()]).Add()
      = resource;
  }
  return {std::move(unreserved), std::move(reserved)};
}

} // namespace

void write_resources(json_stream& out, const wire_resources& list) {
  static constexpr std::array<std::string_view, 4> always{"disk", "mem", "gpus",
                                                          "cpus"};
  out.object();
  for (auto name : always)
    write_amount(out, list, name);
  for (auto at = list.begin(); at != list.end(); ++at)
    if (std::ranges::count(always, at->name()) == 0
        && std::none_of(list.begin(), at, [&](const v1::Resource& earlier) {
             return earlier.name() == at->name();
           }))
      write_amount(out, list, at->name());
  out.end();
}

void add_allocation_role(json_stream& out, const wire_resources& list) {
  if (!list.empty() && list[0].has_allocation_info())
    out.key("role").text(list[0].allocation_info().role());
}

void add_limits(
  json_stream& out,
  const google::protobuf::Map<std::string, v1::Value::Scalar>& limits) {
  if (limits.empty())
    return;
  out.key("limits").object();
  for (const auto& [name, limit] : limits)
    out.key(name).number(limit.value());
  out.end();
}

void write_task(json_stream& out, const v1::Task& task) {
  out.object().key("id").text(task.task_id().value());
  out.key("name").text(task.name());
  out.key("framework_id").text(task.framework_id().value());
  out.key("executor_id").text(task.executor_id().value());
  out.key("slave_id").text(task.agent_id().value());
  out.key("state").text(v1::TaskState_Name(task.state()));
  write_resources(out.key("resources"), task.resources());
  add_allocation_role(out, task.resources());
  out.key("statuses").array();
  for (const auto& status : task.statuses())
    write_status(out, status);
  out.end();
  add_limits(out, task.limits());
  if (task.has_user())
    out.key("user").text(task.user());
  if (task.has_labels())
    write_messages(out.key("labels"), task.labels().labels());
  if (task.has_discovery())
    out.key("discovery").message(task.discovery());
  if (task.has_container())
    out.key("container").message(task.container());
  if (task.has_health_check())
    out.key("health_check").message(task.health_check());
  out.end();
}

void add_agent_info(json_stream& out, const v1::AgentInfo& info) {
  out.key("id").text(info.id().value());
  out.key("hostname").text(info.hostname());
  out.key("port").integer(info.port());
  out.key("attributes").object();
  for (const auto& attribute : info.attributes()) {
    out.key(attribute.name());
    std::vector<std::string> items;
    append_items(attribute, items);
    if (attribute.type() == v1::Value::SCALAR)
      out.number(attribute.scalar().value());
    else if (attribute.type() == v1::Value::TEXT)
      out.text(attribute.text().value());
    else
      out.text(items_text(attribute.type(), items));
  }
  out.end();
  if (info.has_domain())
    out.key("domain").message(info.domain());
}

void add_total_resources(json_stream& out, const wire_resources& total) {
  auto [unreserved, reserved] = split_by_role(total);
  write_resources(out.key("resources"), total);
  write_resources(out.key("unreserved_resources"), unreserved);
  write_messages(out.key("unreserved_resources_full"), unreserved);
  out.key("reserved_resources").object();
  for (const auto& [role, list] : reserved)
    write_resources(out.key(role), list);
  out.end().key("reserved_resources_full").object();
  for (const auto& [role, list] : reserved)
    write_messages(out.key(role), list);
  out.end();
}

void add_allocated_resources(json_stream& out, const wire_resources& used) {
  auto [unreserved, reserved] = split_by_role(used);
  write_resources(out.key("unreserved_resources_allocated"), unreserved);
  out.key("reserved_resources_allocated").object();
  for (const auto& [role, list] : reserved)
    write_resources(out.key(role), list);
  out.end();
}

void add_framework_info(json_stream& out, const v1::FrameworkInfo& info) {
  using capability = v1::FrameworkInfo::Capability;
  out.key("id").text(info.id().value());
  out.key("name").text(info.name());
  out.key("user").text(info.user());
  out.key("hostname").text(info.hostname());
  out.key("webui_url").text(info.webui_url());
  out.key("failover_timeout").number(info.failover_timeout());
  out.key("checkpoint").boolean(info.checkpoint());
  if (info.has_principal())
    out.key("principal").text(info.principal());
  if (info.has_labels())
    write_messages(out.key("labels"), info.labels().labels());
  out.key("capabilities").array();
  for (const auto& one : info.capabilities())
    if (one.type() < capability::DRAIN_AWARE)
      out.text(capability::Type_Name(one.type()));
  out.end();
  auto roles = roles_of(info);
  if (roles.size() == 1 && !is_capable(info, capability::MULTI_ROLE)) {
    out.key("role").text(roles.front());
    return;
  }
  out.key("roles").texts(roles);
}

} // namespace agora::mesos
