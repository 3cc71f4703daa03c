// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/volumes/move_requests.hpp"

#include "runtime/contract/markers.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/validation/framework_roles.hpp"

#include <algorithm>
#include <set>

namespace agora::planning {

namespace {

result<volume::TransferList>
ask_of_transfers(const master_call& ask, const session::ToolRequest& request) {
  auto answer = ask(request);
  if (!answer)
    return answer.error();
  volume::TransferList list;
  if (!list.ParseFromString(answer->transfers()))
    return fail(errc::malformed_message, "the master's answer is malformed");
  return list;
}

bool is_tenant(const session::FrameworkSummary& framework) {
  return framework.lineage().declaration().has_tenancy();
}

/// A role that only jobs use belongs to the job framework beside a service
/// framework. A tenant always has the role of its volumes.
std::vector<std::string>
roles_with_jobs(const session::FrameworkList& all,
                const session::FrameworkSummary& services) {
  auto roles = roles_of(services.info());
  if (!is_tenant(services) && services.key().starts_with(service_key_prefix))
    for (const auto& one : all.frameworks())
      if (one.key() == job_framework_key(services.info().name()))
        std::ranges::copy(roles_of(one.info()), std::back_inserter(roles));
  return roles;
}

/// Adds the users of the volumes of `roles`. A scheduler that does not answer
/// is an error, because a move could break the constraints of its apps.
status load_users(const cluster_access& cluster,
                  const std::set<std::string>& roles, target_planner& to) {
  auto all = list_frameworks(cluster.ask);
  if (!all)
    return all.error();
  for (const auto& one : all->frameworks()) {
    auto own = roles_with_jobs(*all, one);
    if ((!is_tenant(one) && !one.key().starts_with(service_key_prefix))
        || std::ranges::find_first_of(own, roles) == own.end()
        || !is_capable(one.info(), v1::FrameworkInfo::Capability::VOLUME_MOVES))
      continue;
    auto api = cluster.scheduler_of(one);
    auto load = [&](const char* route, json_array& users) -> status {
      auto answer = api.get(route);
      if (!answer)
        return answer.error();
      // One tenant must not decide where the volumes of another go.
      for (const auto& user : (*answer)["users"].items())
        if (std::ranges::count(own, user["role"].text()) > 0)
          users.push_back(user);
      return {};
    };
    if (auto bad = load("/agora/volume-users", to.users))
      return bad;
    if (auto bad = load("/agora/job-volumes", to.jobs))
      return bad;
  }
  return {};
}

/// Roles and persistence ids.
using volume_choice = std::set<std::pair<std::string, std::string>>;

/// The volumes that `asked` names; of an app, one for each instance.
result<volume_choice> find_meant(const cluster_access& cluster,
                                 const MoveRequest& asked) {
  std::vector<std::string> tenant_roles;
  if (!asked.tenant().empty()) {
    auto all = list_frameworks(cluster.ask);
    auto tenant
      = all ? find_managed(*all, asked.tenant(), "tenant") : all.error();
    if (!tenant)
      return tenant.error();
    tenant_roles = roles_of(tenant->info());
  }
  auto list = list_volumes(cluster.ask);
  if (!list)
    return list.error();
  auto path = (asked.volume().starts_with('/') ? "" : "/") + asked.volume();
  auto has_role = [&](const std::string& role) {
    return asked.role().empty() || asked.role() == role;
  };
  volume_choice found;
  for (const auto& one : list->volumes())
    if (volume_id(one) == persistence_id_of(path) && has_role(role_of(one))
        && (asked.tenant().empty()
            || std::ranges::count(tenant_roles, role_of(one)) > 0))
      found.emplace(role_of(one), volume_id(one));
  if (!found.empty())
    return found;
  auto answer = cluster.apps.get("/agora/volume-users");
  if (!answer)
    return answer.error();
  for (const auto& user : (*answer)["users"].items())
    if (user["id"].text() == path && !user["volumes"].items().empty()
        && has_role(user["role"].text()))
      found.emplace(user["role"].text(), user["volumes"].items()[0].text());
  return found;
}

status validate_move(const MoveRequest& asked) {
  if (asked.has_drain() != asked.volume().empty())
    return fail(errc::invalid_config, "give either volume or drain");
  if (asked.has_drain()
      && (asked.has_role() || asked.has_tenant() || asked.has_to()
          || asked.cancel()))
    return fail(errc::invalid_config, "drain goes only with dry_run");
  if (asked.cancel() && (asked.dry_run() || asked.has_to()))
    return fail(errc::invalid_config, "cancel takes neither to nor dry_run");
  return {};
}

} // namespace

result<session::VolumeList> list_volumes(const master_call& ask) {
  session::ToolRequest request;
  request.mutable_get_volumes();
  auto answer = ask(request);
  if (!answer)
    return answer.error();
  return std::move(*answer->mutable_volumes());
}

result<volume::TransferList> list_transfers(const master_call& ask) {
  session::ToolRequest request;
  request.set_get_transfers("");
  return ask_of_transfers(ask, request);
}

result<volume::TransferList> set_transfer(const master_call& ask,
                                          const volume::SetTransfer& change,
                                          bool dry_run) {
  session::ToolRequest request;
  request.set_set_transfer(change.SerializeAsString());
  request.set_dry_run(dry_run);
  return ask_of_transfers(ask, request);
}

result<target_planner> load_targets(const cluster_access& cluster,
                                    const std::string& role,
                                    const std::string& agent) {
  session::ToolRequest request;
  request.mutable_get_agents()->set_detailed(true);
  auto agents = cluster.ask(request);
  auto transfers = agents ? list_transfers(cluster.ask) : agents.error();
  auto volumes = transfers ? list_volumes(cluster.ask) : transfers.error();
  if (!volumes)
    return volumes.error();
  std::set<std::string> roles{role};
  for (const auto& one : volumes->volumes())
    if (one.agent_id().value() == agent)
      roles.insert(role_of(one));
  target_planner made{*volumes, agents->agents(), *transfers, {}};
  if (auto bad = load_users(cluster, roles, made))
    return bad;
  return made;
}

result<volume::SetTransfer::Wanted> find_volume(const cluster_access& cluster,
                                                const MoveRequest& asked) {
  auto meant = find_meant(cluster, asked);
  if (!meant)
    return meant.error();
  if (meant->empty())
    return fail(errc::not_found,
                asked.volume()
                  + " is no local volume, and no app that has one");
  if (meant->size() > 1)
    return fail(errc::conflict,
                asked.volume()
                  + " has several instances or roles; name one ID of "
                    "`agora volumes`, and its --role");
  volume::SetTransfer::Wanted wanted;
  wanted.set_role(meant->begin()->first);
  wanted.add_volumes(meant->begin()->second);
  return wanted;
}

result<cluster::Transfer> find_open_move(const cluster_access& cluster,
                                         const MoveRequest& asked) {
  auto meant = find_volume(cluster, asked);
  auto list = meant ? list_transfers(cluster.ask) : meant.error();
  if (!list)
    return list.error();
  for (const auto& one : list->transfers())
    for (const auto& part : one.transfer().from())
      if (one.transfer().phase() < cluster::Transfer::UNDOING
          && one.transfer().role() == meant->role()
          && part.disk().persistence().id() == meant->volumes(0))
        return one.transfer();
  return fail(errc::not_found,
              "volume " + meant->volumes(0) + " is not moving");
}

result<volume::SetTransfer> plan_transfer(const cluster_access& cluster,
                                          volume::SetTransfer::Wanted wanted,
                                          const std::string& to) {
  auto target
    = to.empty() ? session::AgentSummary{} : find_agent(cluster.ask, to);
  auto planner = target ? load_targets(cluster, wanted.role()) : target.error();
  if (!planner)
    return planner.error();
  for (const auto& one : planner->volumes.volumes())
    if (!wanted.restores() && role_of(one) == wanted.role()
        && volume_id(one) == wanted.volumes(0))
      wanted = planner->group_of(one);
  if (!to.empty() && !wanted.restores()
      && wanted.source() == target->info().id().value())
    return fail(errc::conflict, "it is on agent " + to + " already");
  if (auto bad = planner->narrow(wanted, target->info().id().value()))
    return bad;
  volume::SetTransfer change;
  *change.add_start() = std::move(wanted);
  return change;
}

result<volume::SetTransfer> plan_move(const cluster_access& cluster,
                                      const MoveRequest& asked) {
  if (auto bad = validate_move(asked))
    return bad;
  volume::SetTransfer change;
  if (asked.has_drain()) {
    *change.mutable_drain() = asked.drain();
    const auto& agent = asked.drain().agent_id().value();
    auto planner = load_targets(cluster, "", agent);
    if (auto bad
        = planner ? planner->narrow_drain(agent, change) : planner.error())
      return bad;
    return change;
  }
  if (asked.cancel()) {
    auto open = find_open_move(cluster, asked);
    if (!open)
      return open.error();
    change.set_cancel(open->id());
    return change;
  }
  auto wanted = find_volume(cluster, asked);
  return wanted ? plan_transfer(cluster, std::move(*wanted), asked.to())
                : wanted.error();
}

} // namespace agora::planning
