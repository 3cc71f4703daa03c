// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/app_views.hpp"
#include "actors/frameworks/service/api/pod_views.hpp"
#include "actors/frameworks/service/api/route_handlers.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// Instance ids by service id.
using kill_list = std::map<std::string, std::set<std::string>>;

void stop_all(const api_call& call, const kill_list& victims) {
  for (const auto& [id, instances] : victims)
    for (const auto& instance_id : instances)
      call.machine.instances.stop(*call.table().find(id), instance_id);
}

http_response kill_and_scale(api_call& call, const kill_list& victims) {
  service_change change;
  for (const auto& [id, instances] : victims) {
    const auto& service = *call.table().find(id);
    auto spec = *service.target();
    auto active = std::ranges::count_if(instances, [&](const std::string& one) {
      return !service.instances.at(one).record.stopping();
    });
    auto before = spec.app().instances();
    set_instances(spec,
                  before - std::min(before, static_cast<uint32_t>(active)));
    change.services[id] = std::move(spec);
  }
  return call.deploy(std::move(change), [&](const change_outcome& outcome) {
    stop_all(call, victims);
    return deployment_response(outcome);
  });
}

/// @param single Answers with "task" in place of "tasks".
http_response kill_instances(api_call& call, const kill_list& victims,
                             bool single) {
  if (call.flag("scale") && call.flag("wipe"))
    return message_response(400,
                            "You cannot use scale and wipe at the same time.");
  if (call.flag("scale"))
    return kill_and_scale(call, victims);
  json_array tasks;
  for (const auto& [id, instances] : victims) {
    const auto& service = *call.table().find(id);
    for (const auto& instance_id : instances)
      tasks.push_back(
        task_view(service, instance_id, service.instances.at(instance_id)));
  }
  if (!call.flag("dryRun"))
    stop_all(call, victims);
  return json_response(single ? json_object{{"task", tasks.front()}}
                              : json_object{{"tasks", std::move(tasks)}});
}

/// `Entries` are those of a map of services.
template <class Entries>
http_response task_list(const api_call& call, const Entries& entries) {
  std::set<v1::TaskState> states;
  for (const auto& [name, value] : call.query) {
    if (name != "status" && name != "status[]")
      continue;
    if (value != "running" && value != "staging")
      return message_response(400, "status must be running or staging");
    states.insert(value == "running" ? v1::TASK_RUNNING : v1::TASK_STAGING);
  }
  auto as_text = call.wants_text();
  std::string lines;
  list_response list{"tasks"};
  for (const auto& [id, service] : entries) {
    if (service.is_pod())
      continue;
    if (as_text) {
      lines += service.target() != nullptr ? endpoint_lines(service) : "";
      continue;
    }
    for (const auto& [instance_id, which] : service.instances) {
      auto state = shown_state(which, which.record.tasks(0));
      if (states.empty()
          || states.contains(state == v1::TASK_STARTING ? v1::TASK_STAGING
                                                        : state))
        list.add(task_view(service, instance_id, which));
    }
  }
  return as_text ? text_response(std::move(lines)) : list.finish();
}

} // namespace

http_response list_tasks(api_call& call) {
  return task_list(call, call.table().services);
}

http_response list_app_tasks(api_call& call) {
  auto& services = call.table().services;
  auto id = call.id();
  if (id.ends_with("/*"))
    return task_list(call, entries_below(services, parent_of(id)));
  if (find_app(call, id) == nullptr)
    return not_found("App", id);
  auto app = services.find(id);
  return task_list(call, entry_range<decltype(app)>{app, std::next(app)});
}

http_response kill_app_tasks(api_call& call) {
  const auto* service = find_app(call, call.id());
  if (service == nullptr)
    return not_found("App", call.id());
  auto host = call.parameter("host");
  kill_list victims;
  for (const auto& [id, which] : service->instances)
    if (host.empty() || host == "*" || host == which.record.host())
      victims[service->id].insert(id);
  return kill_instances(call, victims, false);
}

http_response kill_app_task(api_call& call) {
  const auto* service = find_app(call, call.id());
  auto name = parse_task_id(call.captures.at(1));
  if (service == nullptr)
    return not_found("App", call.id());
  if (!service->instances.contains(name.instance))
    return not_found("Task", call.captures.at(1));
  return kill_instances(call, {{service->id, {name.instance}}}, true);
}

http_response kill_tasks(api_call& call) {
  if (!call.found.require(call.body["ids"].is<json_array>(), "/ids",
                          "must be an array"))
    return call.invalid();
  kill_list victims;
  for (const auto& id : call.body["ids"].items()) {
    auto name = parse_task_id(id.text());
    if (name.instance.empty())
      return message_response(400, "Invalid task id '" + id.text() + "'.");
    const auto* service = find_app(call, name.service);
    if (service != nullptr && service->instances.contains(name.instance))
      victims[name.service].insert(name.instance);
  }
  return kill_instances(call, victims, false);
}

http_response kill_pod_instances(api_call& call) {
  const auto* service = find_pod(call, call.id());
  auto single = call.captures.size() > 1;
  if (service == nullptr)
    return not_found("Pod", call.id());
  if (!call.found.require(single || call.body.is<json_array>(), "/",
                          "must be an array"))
    return call.invalid();
  kill_list victims;
  json_array killed;
  for (const auto& id :
       single ? json_array{call.captures[1]} : call.body.items()) {
    auto found = service->instances.find(id.text());
    if (found == service->instances.end())
      return not_found("Instance", id.text());
    if (victims[service->id].insert(found->first).second)
      killed.push_back(
        pod_instance_view(*service, found->first, found->second));
  }
  if (!call.flag("dryRun"))
    stop_all(call, victims);
  return json_response(single ? killed.front() : json_value{killed});
}

} // namespace agora::service
