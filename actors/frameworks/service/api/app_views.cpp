// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/app_views.hpp"

#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/frameworks/service/codec/extension_codec.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/state/orphans.hpp"
#include "actors/frameworks/service/state/primary_role.hpp"
#include "actors/frameworks/service/state/service_goal.hpp"

#include <algorithm>
#include <numeric>

namespace agora::service {

namespace {

struct task_counts {
  size_t staged = 0;
  size_t running = 0;
  size_t healthy = 0;
  size_t unhealthy = 0;
  size_t unknown = 0;
  /// Marathon's clients route by the last known state, so they get that.
  bool skips_unknown = false;
  std::vector<double> lifetimes;

  void add(const instance& which, timestamp now) {
    unknown += which.is_unknown() ? 1 : 0;
    if (which.is_unknown() && skips_unknown)
      return;
    auto state = shown_state(which, which.record.tasks(0));
    staged += state == v1::TASK_STAGING || state == v1::TASK_STARTING ? 1 : 0;
    if (state != v1::TASK_RUNNING)
      return;
    ++running;
    healthy += which.healthy() == true ? 1 : 0;
    unhealthy += which.healthy() == false ? 1 : 0;
    lifetimes.push_back(static_cast<double>(now - which.record.started_at())
                        / 1000);
  }
};

json_value statistics_view(task_counts counts) {
  json_object stats{{"counts", json_object{{"staged", counts.staged},
                                           {"running", counts.running},
                                           {"healthy", counts.healthy},
                                           {"unhealthy", counts.unhealthy}}}};
  if (auto& times = counts.lifetimes; !times.empty()) {
    std::ranges::sort(times);
    stats.emplace_back(
      "lifeTime", json_object{{"averageSeconds",
                               std::accumulate(times.begin(), times.end(), 0.0)
                                 / static_cast<double>(times.size())},
                              {"medianSeconds", times[times.size() / 2]}});
  }
  return json_object{{"stats", std::move(stats)}};
}

json_value task_statistics(const service_entry& service, timestamp now) {
  const auto& spec = *service.target();
  std::map<std::string, task_counts> classes;
  for (const auto& [id, which] : service.instances) {
    classes["totalSummary"].add(which, now);
    classes[which.record.config() == spec.config() ? "withLatestConfig"
                                                   : "withOutdatedConfig"]
      .add(which, now);
    if (which.record.staged_at() >= spec.scaled_at())
      classes["startedAfterLastScaling"].add(which, now);
  }
  json_object all;
  for (auto& [name, counts] : classes)
    all.emplace_back(name, statistics_view(std::move(counts)));
  return all;
}

json_value failure_view(const service_entry& service) {
  const auto& failure = service.failure;
  return json_object{{"appId", service.id},
                     {"host", failure.host()},
                     {"message", failure.message()},
                     {"slaveId", failure.agent_id()},
                     {"state", v1::TaskState_Name(failure.state())},
                     {"taskId", failure.task_id()},
                     {"timestamp", format_time(failure.at())},
                     {"version", format_time(failure.version())}};
}

json_value time_or_null(timestamp time) {
  return time != 0 ? json_value{format_time(time)} : json_value{};
}

/// The agent reports one result for all checks; clients expect one for each.
json_array health_results(const service_entry& service, const std::string& id,
                          const InstanceRecord& record) {
  const auto& task = record.tasks(0);
  const auto* spec = service.find_version(record.version());
  if (!task.has_healthy())
    return {};
  return json_array(
    spec != nullptr ? spec->app().health_checks_size() : 1,
    json_object{{"alive", task.healthy()},
                {"consecutiveFailures", task.healthy() ? 0 : 1},
                {"firstSuccess", time_or_null(task.first_success())},
                {"lastSuccess", time_or_null(task.last_success())},
                {"lastFailure", time_or_null(task.last_failure())},
                {"lastFailureCause", task.has_failure_cause()
                                       ? task.failure_cause()
                                       : json_value{}},
                {"instanceId", id},
                {"taskId", task_id_of(id, task)}});
}

json_value check_result(const Check& check, int result) {
  if (check.has_http())
    return json_object{{"http", json_object{{"statusCode", result}}}};
  if (check.has_tcp())
    return json_object{{"tcp", json_object{{"succeeded", result != 0}}}};
  return json_object{{"command", json_object{{"exitCode", result}}}};
}

json_array embedded_tasks(const service_table& table,
                          const service_entry& service, bool has_extensions) {
  json_array tasks;
  for (const auto& [id, which] : service.instances) {
    if (!has_extensions && is_unlisted(table, service, which))
      continue;
    auto& task = tasks.emplace_back(task_view(service, id, which));
    if (has_extensions && which.record.has_number())
      task.set("number", which.record.number());
    if (has_extensions && which.is_unknown())
      task.set("unknown", true);
  }
  return tasks;
}

} // namespace

app_embeds embeds_of(const api_call& call, app_embeds always) {
  auto failures = call.embeds("failures");
  always.counts |= call.embeds("counts");
  always.tasks |= failures || call.embeds("tasks");
  always.deployments |= always.tasks || call.embeds("deployments");
  always.failure |= failures || call.embeds("lastTaskFailure");
  always.statistics |= call.embeds("taskStats");
  always.readiness |= call.embeds("readiness");
  always.extensions |= call.embeds("agora");
  return always;
}

const service_entry* find_app(const api_call& call, const std::string& id) {
  const auto* service
    = project_of(call).contains(id) ? call.table().find(id) : nullptr;
  return service != nullptr && service->target() != nullptr
             && !service->is_pod()
           ? service
           : nullptr;
}

v1::TaskState shown_state(const instance& which,
                          const InstanceRecord::Task& task) {
  return which.record.stopping() && task.state() == v1::TASK_RUNNING
           ? v1::TASK_KILLING
           : task.state();
}

std::pair<std::string, port_list> endpoints_of(const service_entry& service,
                                               const InstanceRecord& record) {
  const auto* spec = service.find_config(record.config());
  if (spec == nullptr || !has_named_network(spec->app()))
    return {record.host(), record.ports()};
  port_list ports;
  for (int i = 0; i < record.ports_size(); ++i)
    ports.Add(inner_port(spec->app(), record.ports(), i));
  return {routed_address(spec->app(), record), ports};
}

bool is_unlisted(const service_table& table, const service_entry& service,
                 const instance& which) {
  auto config = which.record.config();
  if (const auto* spec = service.find_version(which.record.version());
      which.record.orphan() && spec != nullptr && spec->unproven())
    return config == unjudged_config(service);
  const auto& last = service.record.last_canary();
  return (config == service.record.target().config()
          && canary_percent(table, service) == 0U)
         || (which.record.stopping() && last.has_version()
             && config == last.version() && !last.promoted());
}

bool is_hidden_from_balancers(const service_entry& service) {
  // An older version keeps its rules while it has instances.
  return !service.record.target().app().http().paths().empty()
         || std::ranges::any_of(service.instances, [&](const auto& entry) {
              const auto* spec
                = service.find_config(entry.second.record.config());
              return spec != nullptr && !spec->app().http().paths().empty();
            });
}

json_value task_view(const service_entry& service,
                     const std::string& instance_id, const instance& which) {
  const auto& record = which.record;
  const auto& task = record.tasks(0);
  json_value view = json_object{
    {"appId", service.id},
    {"id", task_id_of(instance_id, task)},
    {"host", record.host()},
    {"slaveId", record.agent_id()},
    {"ipAddresses", ip_addresses_view(record)},
    {"ports", host_ports_view(record)},
    {"servicePorts",
     to_json_array(service.record.target().app().port_definitions(),
                   std::mem_fn(&PortDefinition::port))},
    {"state", v1::TaskState_Name(shown_state(which, task))},
    {"stagedAt", format_time(record.staged_at())},
    {"version", format_time(record.version())},
    {"healthCheckResults", health_results(service, instance_id, record)}};
  if (record.has_started_at())
    view.set("startedAt", format_time(record.started_at()));
  const auto* spec = service.find_version(record.version());
  if (spec != nullptr)
    view.set("role", spec->app().role());
  if (service.last_spec().app().has_primary())
    view.set("primary", is_primary(service, which));
  if (record.has_reservation()) {
    json_array volumes;
    for (const auto& volume :
         service.record.target().app().container().volumes())
      volumes.emplace_back(json_object{
        {"runSpecId", service.id},
        {"containerPath", volume.container_path()},
        {"persistenceId", volume_id_of(record.reservation(),
                                       static_cast<int>(volumes.size()))}});
    view.set("localVolumes", std::move(volumes));
  }
  if (spec != nullptr && spec->app().has_check() && task.has_check_result())
    view.set("checkResult",
             check_result(spec->app().check(), task.check_result()));
  return view;
}

json_array readiness_view(const service_entry& service) {
  json_array results;
  const auto& spec = service.record.target();
  for (const auto& check : spec.app().readiness_checks()) {
    for (const auto& [id, which] : service.instances) {
      const auto& task = which.record.tasks(0);
      if (which.record.config() != spec.config())
        continue;
      auto& result = results.emplace_back(
        json_object{{"name", check.name()},
                    {"taskId", task_id_of(id, task)},
                    {"ready", which.record.ready_statuses().empty()}});
      if (check.preserve_last_response() && task.has_check_result())
        result.set("lastResponse", json_object{{"status", task.check_result()},
                                               {"contentType", ""},
                                               {"body", ""}});
    }
  }
  return results;
}

json_value app_view(const service_table& table, const service_entry& service,
                    const app_embeds& embeds, timestamp now) {
  auto view = write_app(*service.target());
  const auto* lock = table.lock_of(service);
  if (embeds.counts) {
    task_counts counts;
    counts.skips_unknown = embeds.extensions;
    for (const auto& entry : service.instances)
      counts.add(entry.second, now);
    view.set("tasksStaged", counts.staged).set("tasksRunning", counts.running);
    view.set("tasksHealthy", counts.healthy)
      .set("tasksUnhealthy", counts.unhealthy);
    if (embeds.extensions && counts.unknown > 0)
      view.set("tasksUnknown", counts.unknown);
  }
  if (embeds.deployments)
    view.set("deployments", lock != nullptr
                              ? json_array(1, json_object{{"id", lock->id}})
                              : json_array{});
  if (embeds.tasks)
    view.set("tasks", embedded_tasks(table, service, embeds.extensions));
  if (embeds.extensions)
    add_extension_keys(service.target()->app(), view);
  if (embeds.extensions && service.agents)
    view.set("matchingAgents", service.agents->matching.size());
  if (embeds.failure && service.failure.has_task_id())
    view.set("lastTaskFailure", failure_view(service));
  if (embeds.statistics)
    view.set("taskStats", task_statistics(service, now));
  if (embeds.readiness)
    view.set("readinessCheckResults",
             lock != nullptr ? readiness_view(service) : json_array{});
  return view;
}

std::string endpoint_lines(const service_entry& service,
                           const std::set<std::string>& withheld) {
  const auto& ports = service.target()->app().port_definitions();
  auto name = service.id.substr(1);
  std::ranges::replace(name, '/', '_');
  std::string lines;
  for (int i = 0; i < std::max(ports.size(), 1); ++i) {
    lines += name + "\t"
             + (ports.empty() ? " " : std::to_string(ports[i].port())) + "\t";
    for (const auto& [id, which] : service.instances) {
      if (withheld.contains(id))
        continue;
      auto [host, own] = endpoints_of(service, which.record);
      if (which.may_serve() && ports.empty())
        lines += host + "\t";
      else if (which.may_serve() && i < own.size())
        lines += host + ":" + std::to_string(own[i]) + "\t";
    }
    lines += "\n";
  }
  return lines;
}

json_array versions_view(const service_entry& service) {
  json_array versions{format_time(service.record.target().version())};
  for (auto at = service.history.rbegin(); at != service.history.rend(); ++at)
    versions.emplace_back(format_time(at->first));
  return versions;
}

} // namespace agora::service
