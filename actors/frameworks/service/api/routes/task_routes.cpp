// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/app_views.hpp"
#include "actors/frameworks/service/api/pod_views.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/state/orphans.hpp"
#include "runtime/http/request_authentication.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// Instance ids by service id.
using kill_list = std::map<std::string, std::set<std::string>>;

void stop_all(const api_call& call, const kill_list& victims) {
  for (const auto& [id, instances] : victims) {
    for (const auto& instance_id : instances) {
      if (call.flag("wipe"))
        call.commands.wipe_instance(id, instance_id);
      else
        call.commands.stop_instance(id, instance_id);
    }
  }
}

/// With `wipe`, releases the reservations without an instance for which
/// `which(id, record)` is true.
/// @returns them as tasks.
template <class Which>
json_array wipe_idle(api_call& call, const service_entry& service,
                     Which which) {
  json_array wiped;
  if (!call.flag("wipe") || call.flag("scale"))
    return wiped;
  for (const auto& id : call.table().reservations_of(service.id)) {
    const auto& record = call.table().reservations.at(id);
    if (service.instances.contains(record.instance()) || !which(id, record))
      continue;
    wiped.emplace_back(
      json_object{{"appId", service.id},
                  {"id", record.instance()},
                  {"host", record.place().hostname()},
                  {"slaveId", record.place().agent_id().value()}});
    if (!call.dry_run())
      call.commands.release_reservation(id);
  }
  return wiped;
}

/// The same for the reservation with this id, or with this last instance.
json_array wipe_idle_named(api_call& call, const service_entry& service,
                           const std::string& name) {
  return wipe_idle(call, service,
                   [&](const std::string& id, const ReservationRecord& record) {
                     return name == id || name == record.instance();
                   });
}

/// A wipe may name an instance by its reservation, whose id stays the same.
std::string instance_named(const api_call& call, const std::string& name) {
  auto found = call.table().reservations.find(name);
  return call.flag("wipe") && found != call.table().reservations.end()
           ? found->second.instance()
           : name;
}

http_response kill_and_scale(api_call& call, const kill_list& victims) {
  service_change change;
  for (const auto& [id, instances] : victims) {
    const auto& service = *call.table().find(id);
    auto spec = running_version(service).value_or(*service.target());
    call.found.require(!spec.app().numbered() && !spec.app().daemon(), "/scale",
                       "'" + id
                         + "' is numbered or a daemon, so a kill cannot choose "
                           "which instance it loses");
    auto active = std::ranges::count_if(instances, [&](const std::string& one) {
      return !service.instances.at(one).record.stopping();
    });
    auto before = spec.app().instances();
    set_instances(spec,
                  before - std::min(before, static_cast<uint32_t>(active)));
    change.services[id] = std::move(spec);
    change.scaled.insert(id);
  }
  return call.deploy(std::move(change), [&](const change_outcome& outcome) {
    stop_all(call, victims);
    return deployment_response(outcome);
  });
}

/// @param single Answers with "task" in place of "tasks".
/// @param tasks What else the request has wiped.
http_response kill_instances(api_call& call, const kill_list& victims,
                             bool single, json_array tasks = {}) {
  if (call.flag("scale") && call.flag("wipe"))
    return message_response(400,
                            "You cannot use scale and wipe at the same time.");
  if (call.flag("scale"))
    return kill_and_scale(call, victims);
  for (const auto& [id, instances] : victims) {
    const auto& service = *call.table().find(id);
    for (const auto& instance_id : instances)
      tasks.push_back(
        task_view(service, instance_id, service.instances.at(instance_id)));
  }
  if (!call.dry_run())
    stop_all(call, victims);
  return json_response(single ? json_object{{"task", tasks.front()}}
                              : json_object{{"tasks", std::move(tasks)}});
}

/// `Entries` are those of a map of services.
template <class Entries>
http_response task_list(const api_call& call, const Entries& entries,
                        bool is_for_balancers = false) {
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
    if (service.is_pod()
        || (is_for_balancers && is_hidden_from_balancers(service)))
      continue;
    if (as_text) {
      if (service.target() != nullptr)
        lines
          += endpoint_lines(service, withheld_instances(call.table(), service));
      continue;
    }
    for (const auto& [instance_id, which] : service.instances) {
      if (is_unlisted(call.table(), service, which) && !call.embeds("agora"))
        continue;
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
  return task_list(call, visible_services(call), !call.embeds("agora"));
}

http_response list_app_tasks(api_call& call) {
  const auto& services = call.table().services;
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
  return kill_instances(
    call, victims, false,
    wipe_idle(
      call, *service, [&](const std::string&, const ReservationRecord& record) {
        return host.empty() || host == "*" || host == record.place().hostname();
      }));
}

http_response kill_app_task(api_call& call) {
  const auto* service = find_app(call, call.id());
  auto name = parse_task_id(call.captures.at(1));
  if (service == nullptr)
    return not_found("App", call.id());
  if (auto wiped = wipe_idle_named(call, *service, name.instance);
      !wiped.empty())
    return json_response(json_object{{"task", wiped.front()}});
  name.instance = instance_named(call, name.instance);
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
    if (auto denied = service != nullptr ? check_project_service(
                        project_of(call), call.table(), name.service)
                                         : status{})
      return access_response(denied);
    name.instance = instance_named(call, name.instance);
    if (service != nullptr && service->instances.contains(name.instance))
      victims[name.service].insert(name.instance);
  }
  json_array wiped;
  for (const auto& id : call.body["ids"].items())
    if (auto name = parse_task_id(id.text());
        find_app(call, name.service) != nullptr)
      for (auto& one : wipe_idle_named(call, *call.table().find(name.service),
                                       name.instance))
        wiped.push_back(std::move(one));
  return kill_instances(call, victims, false, std::move(wiped));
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
  if (auto wiped = single ? wipe_idle_named(
                     call, *service, parse_task_id(call.captures[1]).instance)
                          : json_array{};
      !wiped.empty())
    return json_response(wiped.front());
  for (const auto& id :
       single ? json_array{call.captures[1]} : call.body.items()) {
    auto found = service->instances.find(
      instance_named(call, parse_task_id(id.text()).instance));
    if (found == service->instances.end())
      return not_found("Instance", id.text());
    if (victims[service->id].insert(found->first).second)
      killed.push_back(
        pod_instance_view(*service, found->first, found->second));
  }
  if (!call.dry_run())
    stop_all(call, victims);
  return json_response(single ? killed.front() : json_value{killed});
}

} // namespace agora::service
