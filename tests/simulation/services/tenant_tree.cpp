// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/tenant_tree.hpp"

#include "runtime/resources/role_name.hpp"
#include "storage/cluster/rules/role_rules.hpp"

#include <array>

namespace agora::simulation {

namespace {

struct planned_tenant {
  const char* path;
  /// Thousandths of a cpu; 0 for none.
  int64_t limit;
};

constexpr std::array planned_tenants{
  planned_tenant{"a", 1500}, planned_tenant{"b", 0}, planned_tenant{"a/x", 800},
  planned_tenant{"a/x/y", 0}};

/// Of 0.1 cpus each, as are the schedulers.
constexpr size_t instances_per_tenant = 6;

std::string last_name(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

} // namespace

tenant_tree::tenant_tree(world& sim, tested_cluster& cluster)
  : sim_(sim),
    cluster_(cluster),
    processes_(sim, cluster),
    random_(sim.random().fork()) {
  // nop
}

void tenant_tree::build() {
  for (const auto& one : planned_tenants) {
    const std::string path = one.path;
    json_object limits;
    if (one.limit > 0)
      limits.emplace_back("cpus", static_cast<double>(one.limit) / 1000);
    // Once apps have filled a tenant, there is no room for another scheduler.
    if (!seen_.contains(path))
      processes_.service_of(std::string{parent_role(path)})
        .request({"POST",
                  "/agora/tenants",
                  {},
                  to_json(json_object{
                    {"id", last_name(path)},
                    {"mem", 32},
                    {"maxLaunchDelaySeconds", 4},
                    {"failover", json_object{{"startTimeoutSeconds", 15}}},
                    {"portDefinitions", json_array{}},
                    {"tenant", json_object{{"limits", limits}}}}),
                  {}});
    else if (seen_.size() == planned_tenants.size() && !filled_.contains(path))
      processes_.service_of(path).request(
        {"PUT",
         "/v2/apps/web",
         {},
         to_json(json_object{{"cmd", "web"},
                             {"instances", instances_per_tenant},
                             {"cpus", 0.1},
                             {"mem", 16},
                             {"maxLaunchDelaySeconds", 4},
                             {"portDefinitions", json_array{}},
                             {"unreachableStrategy", "disabled"}}),
         {}},
        [this, path](const http_response& response) {
          if (response.status / 100 == 2)
            filled_.insert(path);
        });
  }
}

void tenant_tree::change_something() {
  const std::string path
    = planned_tenants.at(random_.below(planned_tenants.size())).path;
  auto& parent = processes_.service_of(std::string{parent_role(path)});
  if (random_.chance(0.5))
    parent.request({"POST",
                    "/agora/restart/" + last_name(path) + "?force=true",
                    {},
                    {},
                    {}});
  else
    parent.request(
      {"PATCH",
       "/agora/tenants/" + last_name(path) + "?force=true",
       {},
       to_json(json_object{
         {"tenant", json_object{{"weight", 1 + random_.below(3)}}}}),
       {}});
}

void tenant_tree::check_scheduler(const cluster_state& log,
                                  const framework_record& one) {
  const auto& path = one.lineage->path();
  auto& was
    = seen_
        .try_emplace(
          path, history{.id = one.id, .task = {}, .launch = {}, .replaced = {}})
        .first->second;
  if (was.id != one.id || one.has_ended())
    return sim_.violated("tenant " + path + " has lost its framework");
  auto driver = one.space.client.client();
  if (driver == was.driver)
    return;
  ++takeovers_;
  was.replaced.insert(std::exchange(was.driver, driver));
  if (was.replaced.contains(driver))
    sim_.violated("a replaced scheduler of " + path + " is active again");
  const auto& tasks
    = log.find_framework(id_of<framework_id>(one.lineage->parent_id()))->tasks;
  auto own = tasks.find(one.lineage->scheduler_task().value());
  if (own == tasks.end())
    return sim_.violated("the active scheduler of " + path + " has no task");
  if (own->second.launch < was.launch && tasks.contains(was.task))
    sim_.violated("an older scheduler of " + path
                  + " has displaced a newer one");
  was.task = own->first;
  was.launch = own->second.launch;
}

void tenant_tree::look(const cluster_state& log) {
  log.for_each_framework([&](const framework_record& one) {
    if (!one.lineage || is_removing_)
      return true;
    check_scheduler(log, one);
    for (const auto& [id, task] : one.tasks)
      if (task.kill_requested && !is_scheduler_role(task.role.text()))
        sim_.violated("task " + id + " of " + one.lineage->path()
                      + " is killed");
    return true;
  });
}

std::string tenant_tree::unsettled() {
  if (filled_.size() < planned_tenants.size())
    return "a tenant or its app is missing";
  const auto& log = cluster_.log().state();
  auto consumption = consumption_by_role(log);
  for (const auto& one : planned_tenants) {
    const std::string path = one.path;
    const auto& framework = *log.find_framework(seen_.at(path).id);
    if (!framework.connected() || processes_.count(path) != 1)
      return path + " has " + std::to_string(processes_.count(path))
             + " schedulers, or none is subscribed";
    auto running
      = std::ranges::count_if(framework.tasks, [](const auto& entry) {
          return entry.second.state == v1::TASK_RUNNING
                 && !is_scheduler_role(entry.second.role.text());
        });
    auto is_limited = std::ranges::any_of(
      planned_tenants, [&](const planned_tenant& above) {
        return above.limit > 0 && is_within_role(path, above.path)
               && consumption[above.path].consumed.milli("cpus") >= above.limit;
      });
    if (std::cmp_greater(running, instances_per_tenant)
        || (std::cmp_less(running, instances_per_tenant) && !is_limited))
      return path + " runs " + std::to_string(running) + " instances";
  }
  return {};
}

std::string tenant_tree::remove_all() {
  is_removing_ = true;
  for (const auto* name : {"a", "b"})
    processes_.service_of("").request(
      {"DELETE",
       std::string{"/agora/frameworks/"} + name + "?force=true&recursive=true",
       {},
       {},
       {}});
  const auto& log = cluster_.log().state();
  if (log.framework_count() != 1 || !log.roles().empty()
      || log.counts().live() != 0)
    return "frameworks, roles or tasks of removed tenants are left";
  for (const auto& agent : cluster_.agents())
    if (agent->host->running() > 0)
      return "these still run: " + agent->host->describe_running();
  return {};
}

} // namespace agora::simulation
