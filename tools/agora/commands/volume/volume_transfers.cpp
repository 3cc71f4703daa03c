// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/volume/volume_transfers.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/volume/volume_requests.hpp"
#include "tools/agora/output/framework_views.hpp"

#include <cstdio>
#include <thread>

namespace agora {

namespace {

result<volume::TransferList>
ask_of_transfers(cluster_client& masters, const session::ToolRequest& request) {
  auto answer = masters.ask(request);
  if (!answer)
    return answer.error();
  volume::TransferList list;
  if (!list.ParseFromString(answer->transfers()))
    return fail(errc::malformed_message, "the master's answer is malformed");
  return list;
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
status load_users(const tool_settings& tool, cluster_client& masters,
                  const std::set<std::string>& roles, target_planner& to) {
  auto all = living_frameworks(masters);
  if (!all)
    return all.error();
  for (const auto& one : all->frameworks()) {
    auto own = roles_with_jobs(*all, one);
    if ((!is_tenant(one) && !one.key().starts_with(service_key_prefix))
        || std::ranges::find_first_of(own, roles) == own.end()
        || !is_capable(one.info(), v1::FrameworkInfo::Capability::VOLUME_MOVES))
      continue;
    services_client api{tool, one};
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
    if (auto bad = load("/agora/job-volumes", to.jobs);
        bad && code_of(bad) != errc::version_mismatch)
      return bad;
  }
  return {};
}

} // namespace

result<volume::TransferList> set_transfer(cluster_client& masters,
                                          const volume::SetTransfer& change,
                                          bool dry_run) {
  session::ToolRequest request;
  request.set_set_transfer(change.SerializeAsString());
  request.set_dry_run(dry_run);
  return ask_of_transfers(masters, request);
}

result<volume::TransferList> list_transfers(cluster_client& masters) {
  session::ToolRequest request;
  request.set_get_transfers("");
  return ask_of_transfers(masters, request);
}

result<target_planner> load_targets(const tool_settings& tool,
                                    cluster_client& masters,
                                    const std::string& role,
                                    const std::string& agent) {
  session::ToolRequest request;
  request.mutable_get_agents()->set_detailed(true);
  auto agents = masters.ask(request);
  auto transfers = agents ? list_transfers(masters) : agents.error();
  auto volumes = transfers ? list_volumes(masters) : transfers.error();
  if (!volumes)
    return volumes.error();
  std::set<std::string> roles{role};
  for (const auto& one : volumes->volumes())
    if (one.agent_id().value() == agent)
      roles.insert(role_of(one));
  target_planner made{*volumes, agents->agents(), *transfers, {}};
  if (auto bad = load_users(tool, masters, roles, made))
    return bad;
  return made;
}

std::string volumes_text(const cluster::Transfer& transfer) {
  std::vector<std::string> ids;
  for (const auto& part : transfer.from())
    if (part.disk().has_persistence())
      ids.push_back(part.disk().persistence().id());
  return join_words(ids, ", ");
}

result<cluster::Transfer> start_transfer(const tool_settings& tool,
                                         cluster_client& masters,
                                         volume::SetTransfer::Wanted wanted,
                                         const std::string& to, bool dry_run) {
  auto target = to.empty() ? session::AgentSummary{} : find_agent(masters, to);
  auto planner
    = target ? load_targets(tool, masters, wanted.role()) : target.error();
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
  auto started = set_transfer(masters, change, dry_run);
  if (!started)
    return started.error();
  if (started->transfers().empty())
    return fail(errc::malformed_message, "the master has started no transfer");
  return started->transfers(0).transfer();
}

result<bool> transfer_watch::poll(cluster_client& masters) {
  // Each one has taken the tool's timeout.
  constexpr int failed_polls_limit = 12;
  auto list = shown_.empty() ? volume::TransferList{} : list_transfers(masters);
  if (!list && code_of(list.error()) == errc::unreachable
      && ++failed_polls_ < failed_polls_limit)
    return false;
  if (!list)
    return list.error();
  failed_polls_ = 0;
  auto before = std::exchange(shown_, {});
  for (const auto& one : list->transfers()) {
    const auto& transfer = one.transfer();
    auto last = before.extract(transfer.id());
    if (last.empty())
      continue;
    auto name = volumes_text(transfer);
    if (transfer.phase() == cluster::Transfer::UNDOING
        || transfer.phase() == cluster::Transfer::UNDONE)
      return fail(errc::conflict,
                  name + " stays as it was: " + transfer.failure());
    if (transfer.phase() >= cluster::Transfer::PLACED)
      continue;
    if (last.mapped() != one.state() && !is_quiet_)
      std::fprintf(stderr, "%s\n",
                   printable(name + ": " + one.state()).c_str());
    shown_[transfer.id()] = one.state();
  }
  if (!before.empty())
    return fail(errc::not_found, "the masters no longer list the transfer; "
                                 "`agora volumes` shows where the volume is");
  return shown_.empty();
}

status await_transfer(const tool_settings& tool, cluster_client& masters,
                      const std::string& id) {
  constexpr std::chrono::milliseconds poll_interval{200};
  transfer_watch watch{tool};
  watch.add(id);
  // The leader undoes a transfer that makes no progress.
  for (;; std::this_thread::sleep_for(poll_interval))
    if (auto is_done = watch.poll(masters); !is_done || *is_done)
      return is_done ? status{} : is_done.error();
}

status cancel_transfer(cluster_client& masters, const std::string& id) {
  volume::SetTransfer change;
  change.set_cancel(id);
  auto answer = set_transfer(masters, change);
  return answer ? status{} : answer.error();
}

} // namespace agora
