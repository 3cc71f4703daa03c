// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/tenants/placement_directory.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/service/framework_key.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/tenants/discovered_services.hpp"

#include <algorithm>

namespace agora::service {

namespace {

template <class Placement, class Fact>
void copy_location(const Placement& from, Fact& to) {
  to.set_host(from.hostname());
  for (const auto& part : from.ports()) {
    auto& range = *to.mutable_ports()->add_ranges();
    range.set_first(part.first());
    range.set_last(part.last());
  }
}

catalog::Facts::Task fact_of(const v1::Placements::Task& task,
                             const std::optional<std::string>& role) {
  catalog::Facts::Task made;
  made.set_id(task.framework_id() + "/" + task.task_id());
  if (!task.has_hostname())
    return made;
  auto name = parse_task_id(task.task_id());
  made.set_instance(role && !name.instance.empty()
                      ? *role + " " + name.service + " " + name.instance
                      : made.id());
  copy_location(task, made);
  *made.mutable_addresses() = task.addresses();
  if (task.is_unreachable())
    made.set_is_unreachable(true);
  return made;
}

} // namespace

bool is_tenant_of(const std::string& root_id,
                  const v1::FrameworkStatus& framework,
                  const std::map<std::string, v1::FrameworkStatus>& by_id) {
  if (!framework.lineage().declaration().has_tenancy()
      && !framework.has_own_catalog())
    return false;
  for (const auto* at = &framework; at->has_lineage();) {
    auto parent = by_id.find(at->lineage().parent_id().value());
    if (parent == by_id.end())
      return false;
    if (parent->first == root_id)
      return true;
    at = &parent->second;
  }
  return false;
}

void placement_directory::take_framework(const v1::FrameworkStatus& reported,
                                         bool is_root) {
  std::optional<std::string> role;
  if (is_root)
    role.emplace();
  else if (reported.has_lineage()
           && (reported.has_own_catalog()
               || reported.lineage().declaration().has_tenancy()))
    role = reported.lineage().declaration().role();
  auto has_ended = reported.state() == v1::FrameworkStatus::ENDED;
  auto& known = frameworks_[reported.framework_id().value()];
  if (std::exchange(known.role, role) == role && !has_ended)
    return;
  for (auto& [id, task] : known.tasks) {
    if (has_ended)
      task.clear_hostname();
    *changes_.add_tasks() = fact_of(task, role);
  }
  if (has_ended)
    frameworks_.erase(reported.framework_id().value());
}

void placement_directory::take_placements(const v1::Placements& reported) {
  has_placements_ = true;
  for (const auto& agent : reported.agents()) {
    auto& made = *changes_.add_agents();
    made.set_id(agent.agent_id());
    agents_.erase(made.id());
    if (!agent.has_hostname())
      continue;
    copy_location(agent, made);
    made.set_http_port(agent.http_port());
    agents_[made.id()] = made;
  }
  for (const auto& task : reported.tasks()) {
    // After a restore, a task may be reported before its framework.
    if (task.has_hostname())
      frameworks_[task.framework_id()].tasks[task.task_id()] = task;
    auto owner = frameworks_.find(task.framework_id());
    if (owner != frameworks_.end()
        && (task.has_hostname()
            || owner->second.tasks.erase(task.task_id()) > 0))
      *changes_.add_tasks() = fact_of(task, owner->second.role);
  }
}

catalog::Facts placement_directory::facts() const {
  catalog::Facts all;
  all.set_is_complete(true);
  all.set_has_placements(has_placements_);
  for (const auto& entry : agents_)
    *all.add_agents() = entry.second;
  for (const auto& [id, framework] : frameworks_)
    for (const auto& entry : framework.tasks)
      *all.add_tasks() = fact_of(entry.second, framework.role);
  return all;
}

std::string
placement_directory::url_of(const v1::FrameworkStatus& framework) const {
  const auto& url = framework.webui_url();
  if (!has_placements_)
    return url;
  auto address = address_in(url);
  auto parent = frameworks_.find(framework.lineage().parent_id().value());
  if (!address || parent == frameworks_.end())
    return {};
  auto task
    = parent->second.tasks.find(framework.lineage().scheduler_task().value());
  if (task == parent->second.tasks.end()
      || std::ranges::none_of(
        task->second.ports(), [port = address->port](const auto& range) {
          return range.first() <= port && port <= range.last();
        }))
    return {};
  return (url.starts_with("https://") ? "https://" : "http://")
         + to_string(node_address{task->second.hostname(), address->port});
}

catalog::Tenants::Tenant placement_directory::describe_tenant(
  const v1::FrameworkStatus& framework) const {
  catalog::Tenants::Tenant made;
  made.set_framework(framework_name_of(framework.lineage().path()));
  made.set_url(url_of(framework));
  made.set_role(framework.lineage().declaration().role());
  return made;
}

} // namespace agora::service
