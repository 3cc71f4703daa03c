// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/pod_views.hpp"

#include "actors/frameworks/service/api/app_views.hpp"
#include "actors/frameworks/service/codec/pod_codec.hpp"

#include <algorithm>
#include <map>

namespace agora::service {

namespace {

const char* instance_status(const instance& which) {
  if (which.is_available() && which.confirmed)
    return "STABLE";
  if (which.record.stopping())
    return "TERMINAL";
  return which.record.has_started_at() ? "DEGRADED" : "STAGING";
}

json_array container_endpoints(const Spec* spec, const InstanceRecord& record,
                               const std::string& name) {
  json_array endpoints;
  if (spec == nullptr)
    return endpoints;
  int index = 0;
  for (const auto& container : spec->pod().containers()) {
    for (const auto& endpoint : container.endpoints()) {
      auto port = record.ports(index++);
      if (container.name() != name)
        continue;
      endpoints.emplace_back(json_object{{"name", endpoint.name()}});
      if (port != 0)
        endpoints.back().set("allocatedHostPort", port);
    }
  }
  return endpoints;
}

json_array instance_networks(const InstanceRecord& record) {
  std::map<std::string, json_array> addresses;
  for (const auto& one : record.addresses())
    addresses[one.network()].emplace_back(one.ip());
  return to_json_array(addresses, [](const auto& entry) {
    json_value network = json_object{{"addresses", entry.second}};
    return entry.first.empty() ? network : network.set("name", entry.first);
  });
}

json_array container_conditions(const InstanceRecord::Task& task) {
  if (!task.has_healthy())
    return {};
  auto changed
    = format_time(std::max(task.last_success(), task.last_failure()));
  return json_array(1, json_object{{"name", "healthy"},
                                   {"value", task.healthy() ? "true" : "false"},
                                   {"lastChanged", changed},
                                   {"lastUpdated", changed}});
}

} // namespace

const service_entry* find_pod(const api_call& call, const std::string& id) {
  const auto* service = call.table().find(id);
  return service != nullptr && service->target() != nullptr && service->is_pod()
           ? service
           : nullptr;
}

json_value pod_instance_view(const service_entry& service,
                             const std::string& instance_id,
                             const instance& which) {
  const auto& record = which.record;
  const auto* spec = service.find_version(record.version());
  auto since = format_time(std::max(record.staged_at(), record.started_at()));
  auto containers
    = to_json_array(record.tasks(), [&](const InstanceRecord::Task& task) {
        return json_object{
          {"name", task.name()},
          {"status", v1::TaskState_Name(shown_state(which, task))},
          {"statusSince", since},
          {"containerId", task_id_of(instance_id, task)},
          {"conditions", container_conditions(task)},
          {"endpoints", container_endpoints(spec, record, task.name())},
          {"lastUpdated", since},
          {"lastChanged", since}};
      });
  return json_object{{"id", instance_id},
                     {"status", instance_status(which)},
                     {"statusSince", since},
                     {"agentHostname", record.host()},
                     {"agentId", record.agent_id()},
                     {"networks", instance_networks(record)},
                     {"containers", std::move(containers)},
                     {"specReference", "/v2/pods" + service.id + "::versions/"
                                         + format_time(record.version())},
                     {"lastUpdated", since},
                     {"lastChanged", since}};
}

json_value pod_status_view(const service_entry& service, timestamp now) {
  const auto& spec = *service.target();
  auto is_stable
    = service.instances.size() == spec.app().instances()
      && std::ranges::all_of(service.instances, [](const auto& entry) {
           return entry.second.is_available() && entry.second.confirmed;
         });
  auto since = format_time(spec.version());
  return json_object{{"id", service.id},
                     {"spec", write_pod(spec)},
                     {"status", is_stable ? "STABLE" : "DEGRADED"},
                     {"statusSince", since},
                     {"instances", to_json_array(service.instances,
                                                 [&](const auto& entry) {
                                                   return pod_instance_view(
                                                     service, entry.first,
                                                     entry.second);
                                                 })},
                     {"lastUpdated", format_time(now)},
                     {"lastChanged", since}};
}

} // namespace agora::service
