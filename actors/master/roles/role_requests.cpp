// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/roles/role_forecast.hpp"
#include "actors/master/roles/role_handler.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/moving_volumes.hpp"
#include "runtime/contract/owned_objects.hpp"
#include "storage/cluster/rules/role_rules.hpp"

#include <set>

namespace agora {

// Operators' requests about weights, quota and retained volumes.

namespace {

constexpr int listed_retained_limit = 1'000;

std::string name_of_retained(const disk_quota_table::retained_volume& one) {
  return one.agent->id.text() + "/" + one.use->retained();
}

/// An agent's report leaves out a disk that is not mounted, and data that it
/// has yet to set aside. A restored log may lack the agent itself.
bool knows_all_retained(const master_context& context) {
  auto is_known = !context.state.is_restore_unconfirmed()
                  && !context.disk_quota.has_cut_report();
  context.state.for_each_agent([&](const agent_record& agent) {
    if (agent.state != cluster::AGENT_GONE)
      is_known = is_known && agent.destroyed.empty()
                 && context.agents.of(agent.id).disk_problems.empty();
    return is_known;
  });
  return is_known;
}

/// The owners of apps that have just ended, by the ids of their volumes.
std::map<std::string, std::string>
owners_of_moving_volumes(const master_context& context) {
  std::map<std::string, std::string> owners;
  auto since = to_nanoseconds(context.wall - moving_volumes_hold);
  context.state.for_each_ended_task([&](const cluster::TaskRecord& task) {
    v1::TaskInfo info;
    if (task.ended_ns() > since && info.ParseFromString(task.task_info()))
      for (const auto& label : info.labels().labels())
        for (const auto& resource : task.resources())
          if (label.key() == owner_label && resource.disk().has_persistence())
            owners[resource.disk().persistence().id()] = label.value();
    return true;
  });
  return owners;
}

} // namespace

status role_handler::set_weight(const operator_call& call) {
  const auto& change = call.request.set_weight();
  auto config = config_after(context_.state, change);
  if (!config)
    return config.error();
  cluster::Entry entry;
  *entry.mutable_weight_set() = change;
  return change_role(call, change.role(), *config, std::move(entry));
}

status role_handler::set_quota(const operator_call& call) {
  const auto& change = call.request.set_quota();
  auto config = config_after(context_.state, change);
  if (!config)
    return config.error();
  if (!change.force())
    if (auto bad = context_.disk_quota.check_limits(
          context_.state, change.role(), config->limits))
      return bad;
  cluster::Entry entry;
  *entry.mutable_quota_set() = change;
  return change_role(call, change.role(), *config, std::move(entry));
}

status role_handler::change_role(const operator_call& call,
                                 const std::string& role,
                                 const role_config& config,
                                 cluster::Entry entry) {
  if (call.request.dry_run()) {
    *call.answer().mutable_forecast()
      = forecast_role_change(context_.state, role, config);
    return {};
  }
  if (auto bad = call.prepare(entry))
    return bad;
  if (entry.has_quota_set())
    hold_for(entry);
  context_.out.propose(std::move(entry), call.why());
  return {};
}

status role_handler::get_retained(const operator_call& call) {
  auto& out = *call.answer().mutable_retained();
  for (const auto& one : context_.disk_quota.retained(
         context_.state, call.request.get_retained().role())) {
    if (out.volumes_size() == listed_retained_limit)
      break;
    auto& shown = *out.add_volumes();
    shown.set_name(name_of_retained(one));
    shown.set_role(one.use->role());
    shown.set_hostname(one.agent->hostname);
    shown.set_bytes(one.use->bytes());
    shown.set_id(one.use->volume());
    shown.mutable_agent_id()->set_value(one.agent->id.text());
  }
  out.set_is_complete(out.volumes_size() < listed_retained_limit
                      && knows_all_retained(context_));
  return {};
}

status role_handler::purge_retained(const operator_call& call) {
  const auto& query = call.request.purge_retained();
  std::set<std::string> names{query.names().begin(), query.names().end()};
  disk_quota_table::uses_by_agent orders;
  const auto owners = owners_of_moving_volumes(context_);
  for (const auto& one :
       context_.disk_quota.retained(context_.state, query.role())) {
    if (names.erase(name_of_retained(one)) == 0)
      continue;
    if (auto owner = owners.find(one.use->volume()); owner != owners.end())
      return fail(errc::conflict, held_for_owner("the volume " + owner->first,
                                                 printable(owner->second)));
    *orders[one.agent->id].add_uses() = *one.use;
  }
  if (orders.empty() || !names.empty())
    return fail(
      errc::not_found,
      "role " + quoted_excerpt(query.role()) + " has no retained volume"
        + (names.empty() ? "" : " " + quoted_excerpt(*names.begin())));
  std::string away;
  for (auto& [agent, order] : orders) {
    if (auto to = context_.agents.session_of(agent)) {
      context_.disk_quota.note_purge(agent, *to, order);
      if (auto entry = context_.disk_quota.take_entry(context_.state, agent))
        context_.out.propose(std::move(*entry));
      *context_.out.to_agent(*to).mutable_reclaim_disk() = std::move(order);
    } else {
      away = agent.text();
    }
  }
  if (!away.empty())
    return fail(errc::conflict,
                "only volumes on connected agents were purged; those on " + away
                  + " stay until it returns, or until `agora gone`");
  call.answer().mutable_done();
  return {};
}

} // namespace agora
