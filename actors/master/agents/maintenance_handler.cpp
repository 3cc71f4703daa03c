// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/agents/maintenance_handler.hpp"

#include "actors/master/agents/drain_handler.hpp"
#include "actors/master/announcements/agent_announcements.hpp"
#include "runtime/resources/lent_room.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "storage/cluster/record_links.hpp"
#include "storage/cluster/rules/operation_rules.hpp"
#include "storage/cluster/rules/role_rules.hpp"
#include "storage/cluster/volume_backups.hpp"

namespace agora {

namespace {

void add_lost_volumes(const cluster_state& state, const agent_record& agent,
                      session::Forecast& forecast) {
  for (const auto& tag : volumes_of(agent.total)) {
    auto& one = *forecast.add_lost_volumes();
    one.mutable_agent_id()->set_value(agent.id.text());
    one.set_hostname(agent.hostname);
    *one.mutable_resource()
      = resources_to_wire(*resources::of("disk", tag.volume()->size, tag))
          .Get(0);
    if (auto last = last_backup_of(agent, tag); last > 0)
      one.set_backed_up_ns(last);
    else if (is_backup_unknown(state, agent, tag))
      one.set_is_backup_unknown(true);
  }
}

session::Forecast forecast_maintenance(const cluster_state& state,
                                       const session::SetMaintenance& change) {
  const auto& agent = *state.find_agent(id_of<agent_id>(change.agent_id()));
  session::Forecast forecast;
  if (change.mode() == session::SetMaintenance::ACTIVE)
    return forecast;
  quantities left;
  quantities free;
  state.for_each_agent([&](const agent_record& other) {
    if (other.attached() && !other.maintenance && other.id != agent.id) {
      left += quantities{unconverted(other.total).unreserved()};
      free += quantities{other.total.minus_saturated(other.used).unreserved()};
    }
    return true;
  });
  if (auto unmet
      = effective_guarantees(state.roles())[""].minus_saturated(left);
      !unmet.empty())
    forecast.add_warnings("the guarantees exceed the other agents by "
                          + to_string(unmet));
  if (change.mode() != session::SetMaintenance::DRAINING)
    return forecast;
  const framework_record* last = nullptr;
  for (const auto* task : agent.tasks) {
    if (task->terminal())
      continue;
    if (std::exchange(last, task->framework) != task->framework) {
      auto& added = *forecast.add_tasks();
      added.mutable_framework_id()->set_value(last->id.text());
      added.set_framework_name(last->info.name());
      added.set_moved_by_framework(is_drain_aware(*last)
                                   && change.deadline_ns() > 0);
    }
    forecast.mutable_tasks()->rbegin()->add_tasks()->set_value(*task->id);
  }
  if (auto lacking
      = quantities{without_lent(agent.used.unreserved())}.minus_saturated(free);
      !lacking.empty())
    forecast.add_warnings("the other agents lack " + to_string(lacking)
                          + " to run these tasks");
  if (auto volumes = volumes_of(agent.total).size(); volumes > 0)
    forecast.add_warnings(
      "persistent volumes on this agent: " + std::to_string(volumes)
      + (change.drain().mark_gone()
           ? "; they are lost when it is marked gone, unless "
             "`agora drain --move-volumes` moves them"
           : "; without --move-volumes, their tasks wait until it is "
             "reactivated"));
  if (change.drain().mark_gone())
    add_lost_volumes(state, agent, forecast);
  return forecast;
}

status may_be_well(const agent_record& agent) {
  return fail(errc::conflict,
              "agent " + agent.id.text() + " on " + agent.hostname
                + " is attached, or nothing tells yet that it is lost: its "
                + std::to_string(agent.tasks.size())
                + " tasks would be killed, and it would never be let in "
                  "again; say --force if that is meant");
}

} // namespace

status maintenance_handler::propose(const operator_call& call,
                                    cluster::Entry entry,
                                    const agent_id& agent) {
  if (auto bad = call.prepare(entry))
    return bad;
  if (entry.has_resources_changed())
    roles_.hold_for(entry);
  withhold(agent);
  context_.out.propose(std::move(entry), call.why());
  return {};
}

void maintenance_handler::withhold(const agent_id& agent) {
  context_.agents.changing.insert(agent);
  announce_withheld(context_, *context_.state.find_agent(agent));
  offers_.rescind_agent(agent);
}

void maintenance_handler::applied(const applied_entry& what,
                                  const cluster::Entry& entry) {
  auto agent = changed_agent(entry);
  if (!agent)
    return;
  auto& changing = context_.agents.changing;
  changing.erase(changing.find(*agent));
  if (const auto* record = context_.state.find_agent(*agent);
      record != nullptr && record->counted()) {
    context_.agents.renumber(*agent);
    announce_agent(context_, *record);
  }
  operation_handler{context_}.remove_volumes(*agent, what.destroyed);
}

status maintenance_handler::change_resources(const operator_call& call) {
  auto agent = id_of<agent_id>(call.request.change_resources().agent_id());
  auto done
    = plan_resource_change(context_.state, call.request.change_resources());
  if (!done)
    return done.error();
  if (context_.agents.shrinking.contains(agent))
    return fail(
      errc::conflict,
      "the agent's resources are shrinking; try again when its tasks fit");
  // An agent that is not told would hold the tasks to the old size.
  for (const auto& one : done->grown())
    if (!context_.agents.attached(agent)
        && !users_of(*context_.state.find_agent(agent), one.consumed).empty())
      return fail(
        errc::conflict,
        "the agent must be connected to grow a volume that is in use");
  cluster::Entry entry;
  *entry.mutable_resources_changed() = call.request.change_resources();
  return propose(call, std::move(entry), agent);
}

status maintenance_handler::set_maintenance(const operator_call& call) {
  return change_maintenance(call, call.request.set_maintenance());
}

status maintenance_handler::leave_cluster(const operator_call& call) {
  if (auto bad = call.check_secure())
    return bad;
  auto node = context_.principal_of(call.session)->id();
  session::SetMaintenance change;
  context_.state.for_each_agent([&](const agent_record& agent) {
    if (!node.empty() && agent.node == node
        && agent.state != cluster::AGENT_GONE)
      change.mutable_agent_id()->set_value(agent.id.text());
    return !change.has_agent_id();
  });
  if (!change.has_agent_id())
    return fail(errc::not_found, "the cluster has no agent of this machine");
  // Its drain would never end.
  if (!context_.agents.attached(id_of<agent_id>(change.agent_id())))
    return fail(errc::conflict, "the agent " + change.agent_id().value()
                                  + " is not connected to the masters");
  change.set_mode(session::SetMaintenance::DRAINING);
  change.mutable_drain()->set_mark_gone(true);
  change.set_deadline_ns(call.request.leave_cluster().deadline_ns());
  return change_maintenance(call, change);
}

status
maintenance_handler::change_maintenance(const operator_call& call,
                                        const session::SetMaintenance& change) {
  if (auto bad = check_maintenance(context_.state, change))
    return bad;
  if (call.request.dry_run()) {
    *call.answer().mutable_forecast()
      = forecast_maintenance(context_.state, change);
    return {};
  }
  cluster::Entry entry;
  *entry.mutable_maintenance_set() = change;
  return propose(call, std::move(entry), id_of<agent_id>(change.agent_id()));
}

status maintenance_handler::change_machines(const operator_call& call) {
  const auto& change = call.request.change_machines();
  const auto& before = context_.state.schedule();
  auto after = before.after(change);
  if (!after)
    return after.error();
  std::vector<cluster::Entry> entries(1);
  *entries[0].mutable_machines_changed() = change;
  if (auto bad = call.prepare(entries[0]))
    return bad;
  // The drains below are judged against the applied schedule.
  if (std::exchange(context_.schedule_changes, true))
    return fail(errc::conflict, "the schedule is being changed; try again");
  context_.state.for_each_agent([&](const agent_record& agent) {
    auto goes_down = after->is_down(agent.hostname);
    if (agent.state == cluster::AGENT_GONE
        || goes_down == before.is_down(agent.hostname))
      return true;
    auto& set = *entries.emplace_back().mutable_maintenance_set();
    set.mutable_agent_id()->set_value(agent.id.text());
    if (goes_down) {
      set.set_mode(session::SetMaintenance::DRAINING);
      set.set_deadline_ns(0);
    }
    withhold(agent.id);
    return true;
  });
  // Agents first: if the leader is lost between the entries, the call can be
  // repeated.
  std::swap(entries.front(), entries.back());
  for (size_t i = 0; i + 1 < entries.size(); ++i)
    context_.out.propose(std::move(entries[i]));
  context_.out.propose(std::move(entries.back()), call.why());
  return {};
}

status maintenance_handler::mark_gone(const operator_call& call) {
  auto& asked = call.request.mark_agent_gone().agent_id();
  auto id = id_of<agent_id>(asked);
  if (auto bad = can_mark_gone(context_.state, id))
    return bad;
  auto* agent = context_.state.find_agent(id);
  // What the log says counts: of a master that has just started, an agent that
  // is well has perhaps not attached yet.
  if (agent->attached() && !call.request.mark_agent_gone().force())
    return may_be_well(*agent);
  cluster::Entry entry;
  copy_id(entry.mutable_agent_gone()->mutable_agent_id(), asked);
  context_.out.propose(std::move(entry), call.why());
  return {};
}

} // namespace agora
