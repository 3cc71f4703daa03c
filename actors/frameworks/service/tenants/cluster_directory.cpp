// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/tenants/cluster_directory.hpp"

#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/tenants/discovered_services.hpp"

#include <algorithm>

namespace agora::service {

const std::string& display_name(const v1::FrameworkStatus& framework) {
  return framework.has_lineage() ? framework.lineage().path()
                                 : framework.name();
}

bool cluster_directory::take_report(
  const v1::scheduler::Event::Frameworks& report) {
  if (report.begins_snapshot())
    arriving_.emplace();
  auto& into = arriving_ ? *arriving_ : known_;
  for (const auto& one : report.frameworks())
    take_framework(into, one);
  for (const auto& one : report.tasks())
    take_task(into, one);
  if (report.has_placements())
    into.placements.take_placements(report.placements());
  for (const auto& one : report.grants()) {
    into.grants[one.role()] = one;
    if (one.hosts().empty() && one.certificates().empty())
      into.grants.erase(one.role());
  }
  // Without the root itself it has only children: the master refused the rest.
  if (report.ends_snapshot() && arriving_
      && arriving_->frameworks.contains(context_.framework_id)) {
    known_ = std::move(*arriving_);
    arriving_.reset();
    is_known_ = true;
    for (const auto& entry : context_.table.discovered)
      outdated_.insert(entry.first);
  }
  if (arriving_)
    return false;
  auto has_frameworks = report.ends_snapshot() || !report.frameworks().empty();
  if (has_frameworks)
    update_names();
  for (const auto& id : std::exchange(outdated_, {}))
    rebuild(id);
  return has_frameworks || !report.grants().empty();
}

void cluster_directory::update_names() {
  tenant_names names{context_.table.scope.name, {}};
  for (const auto& [path, one] : tenants_by_path())
    names.roles[path] = one->lineage().declaration().role();
  if (std::exchange(names_, names) == names)
    return;
  for (const auto& entry : known_.services)
    outdated_.insert(entry.first);
  for (const auto& entry : known_.frameworks)
    outdated_.insert(api_service_id(entry.second));
}

void cluster_directory::take_framework(view& into,
                                       const v1::FrameworkStatus& reported) {
  const auto& id = reported.framework_id().value();
  into.placements.take_framework(reported, id == context_.framework_id);
  auto& known = into.frameworks[id];
  if (known.state() != reported.state() || known.name() != reported.name()
      || known.webui_url() != reported.webui_url())
    outdated_.insert({api_service_id(known), api_service_id(reported)});
  known = reported;
  if (reported.state() != v1::FrameworkStatus::ENDED
      && !reported.has_own_catalog())
    return;
  for (auto at = into.service_of.lower_bound({id, {}});
       at != into.service_of.end() && at->first.first == id;)
    forget_task(into, task_place{(at++)->first});
  if (reported.state() == v1::FrameworkStatus::ENDED)
    into.frameworks.erase(id);
}

void cluster_directory::take_task(view& into, const v1::DiscoveredTask& task) {
  const task_place place{task.framework_id().value(), task.task_id().value()};
  forget_task(into, place);
  auto owner = into.frameworks.find(place.first);
  if (task.ended() || owner == into.frameworks.end()
      || into.service_of.size() >= tasks_limit)
    return;
  auto id = task_service_id(display_name(owner->second), task);
  into.services[id][place] = task;
  outdated_.insert(into.service_of[place] = id);
}

void cluster_directory::forget_task(view& from, const task_place& task) {
  auto known = from.service_of.extract(task);
  if (known.empty())
    return;
  auto service = from.services.find(known.mapped());
  service->second.erase(task);
  if (service->second.empty())
    from.services.erase(service);
  outdated_.insert(known.mapped());
}

catalog::Service
cluster_directory::service_of_tasks(const std::string& id) const {
  std::map<std::string, std::vector<const v1::DiscoveredTask*>> by_framework;
  for (const auto& [place, task] : known_.services.at(id))
    by_framework[place.first].push_back(&task);
  decltype(by_framework) by_tenant;
  for (const auto& [framework, tasks] : by_framework)
    if (auto tenant = names_.tenant_of(known_.frameworks.at(framework));
        names_.may_announce(tenant, id))
      std::ranges::copy(tasks, std::back_inserter(by_tenant[tenant]));
  // Tenants' frameworks of one name are not listed together: the oldest wins.
  catalog::Service made;
  for (const auto& [tenant, tasks] : by_tenant) {
    auto one = task_service(tasks);
    if (!tenant.empty())
      one.mutable_definition()->set_tenant(tenant);
    if (!made.has_definition()
        || one.definition().claimed_at() < made.definition().claimed_at())
      made = std::move(one);
  }
  return made;
}

catalog::Service
cluster_directory::service_of_apis(const std::string& id) const {
  catalog::Service made;
  for (const auto& entry : known_.frameworks) {
    if (api_service_id(entry.second) != id)
      continue;
    auto tenant = names_.tenant_of(entry.second);
    if (!names_.may_announce(tenant, id)
        || (made.has_definition() && made.definition().tenant() != tenant))
      continue;
    add_api(entry.second, made);
    if (!tenant.empty())
      made.mutable_definition()->set_tenant(tenant);
  }
  return made;
}

void cluster_directory::rebuild(const std::string& id) {
  if (id.empty())
    return;
  catalog::Service made;
  if (known_.services.contains(id))
    made = service_of_tasks(id);
  else if (id.starts_with(api_services_group))
    made = service_of_apis(id);
  made.mutable_definition()->set_id(id);
  if (made.instances().empty())
    context_.table.discovered.erase(id);
  else
    context_.table.discovered[id] = std::move(made);
  context_.changed.insert(id);
}

std::map<std::string, const v1::FrameworkStatus*>
cluster_directory::tenants_by_path() const {
  std::map<std::string, const v1::FrameworkStatus*> all;
  for (const auto& [id, one] : known_.frameworks)
    if (is_tenant_of(context_.framework_id, one, known_.frameworks))
      all[one.lineage().path()] = &one;
  return all;
}

catalog::Tenants cluster_directory::tenants() const {
  catalog::Tenants all;
  for (const auto& [path, one] : tenants_by_path()) {
    auto& added = *all.add_items() = known_.placements.describe_tenant(*one);
    const auto* own = context_.table.find("/" + path);
    if (own != nullptr && own->last_spec().app().tenant().has_service_ports())
      *added.mutable_service_ports()
        = listed_service_ports(own->last_spec().app());
  }
  auto& grants = *all.mutable_grants();
  for (const auto& [role, grant] : known_.grants) {
    auto& added = *grants.add_items();
    added.set_role(role);
    *added.mutable_hosts() = grant.hosts();
    *added.mutable_certificates() = grant.certificates();
  }
  return all;
}

} // namespace agora::service
