// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/offers/task_validator.hpp"
#include "actors/master/operator/tool_listings.hpp"
#include "actors/master/state/list_page.hpp"
#include "actors/master/transfers/transfer_handler.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "storage/cluster/record_links.hpp"
#include "storage/cluster/rules/role_rules.hpp"
#include "storage/cluster/volume_backups.hpp"

#include <map>

namespace agora {

namespace {

/// Calls `add` for each agent of a page that has reservations. A page holds
/// whole agents, and `add` returns the items that it has written.
template <class List, class Add>
void list_by_agent(const cluster_state& state, const master_settings& settings,
                   const session::GetReservations& query, List& out, Add add) {
  list_page page{out, query.page(), agent_id{query.page().after()}, settings};
  state.for_each_agent([&](const agent_record& agent) {
    if (page.was_sent(agent.id) || !agent.total.has_reservations()
        || agent.state == cluster::AGENT_GONE
        || (query.has_agent_id()
            && query.agent_id().value() != agent.id.text()))
      return true;
    if (page.is_full())
      return false;
    const List items = add(agent);
    out.MergeFrom(items);
    page.added(agent.id.text(), items);
    return true;
  });
}

session::ReservationList reservations_of(const agent_record& agent) {
  std::map<std::string, resource_tag> stacks;
  auto stack_of = [](const resource_tag& tag) {
    return resource_tag{tag.reservations()};
  };
  auto source_of = [](const resource_tag& tag) {
    return tag.truncated(0);
  };
  // By role, and then in the order of the parts.
  agent.total.for_each_part(
    [&](std::string_view, const resource_value&, const resource_tag& tag) {
      if (tag.is_reserved())
        stacks.try_emplace(std::string{tag.role()} + " "
                             + to_string(stack_of(tag)),
                           stack_of(tag));
    });
  session::ReservationList list;
  for (const auto& entry : stacks) {
    auto is_its = [&](const resource_tag& tag) {
      return tag.volume() != nullptr || tag.source() != nullptr
               ? stack_of(tag) == entry.second
               : tag == entry.second;
    };
    auto amounts_in = [&](const resources& all) {
      auto own = all.filtered(is_its);
      auto plain = own.retagged(source_of);
      return resources_to_wire(plain ? *plain : own.flattened());
    };
    auto& one = *list.add_reservations();
    one.mutable_agent_id()->set_value(agent.id.text());
    one.set_hostname(agent.hostname);
    v1::Resource tagged;
    tag_to_wire(entry.second, false, tagged);
    *one.mutable_stack() = tagged.reservations();
    *one.mutable_resources() = amounts_in(agent.total);
    *one.mutable_used() = amounts_in(agent.used);
  }
  return list;
}

session::VolumeList volume_list_of(const cluster_state& state,
                                   const agent_record& agent,
                                   const master_context* leading) {
  session::VolumeList list;
  for (const auto& tag : volumes_of(agent.total)) {
    auto volume = *resources::of("disk", tag.volume()->size, tag);
    auto& one = *list.add_volumes();
    one.mutable_agent_id()->set_value(agent.id.text());
    one.set_hostname(agent.hostname);
    if (auto last = last_backup_of(agent, tag); last > 0)
      one.set_backed_up_ns(last);
    else if (is_backup_unknown(state, agent, tag))
      one.set_is_backup_unknown(true);
    *one.mutable_resource() = resources_to_wire(volume).Get(0);
    for (auto& user : users_of(agent, volume))
      one.add_users(std::move(user));
    if (is_for_named_volume(tag) && agent.state != cluster::AGENT_ATTACHED)
      one.set_problem("its agent is away");
    else if (is_for_named_volume(tag) && agent.has_drain()
             && !agent.maintenance->moves_volumes())
      one.set_problem("its agent is drained");
    if (leading != nullptr)
      leading->transfers->describe(agent.id, tag, one);
    if (leading == nullptr || tag.source() == nullptr)
      continue;
    const auto& problems = leading->agents.of(agent.id).disk_problems;
    if (auto why = problems.find(tag.source()->root); why != problems.end())
      one.set_problem(why->second);
  }
  return list;
}

} // namespace

void tool_listings::reservations(const session::GetReservations& query,
                                 session::ReservationList& out) const {
  list_by_agent(state_, settings_, query, out, reservations_of);
}

void tool_listings::volumes(const session::GetReservations& query,
                            session::VolumeList& out) const {
  list_by_agent(state_, settings_, query, out,
                [this](const agent_record& agent) {
                  return volume_list_of(state_, agent, leading_);
                });
}

void tool_listings::roles(const session::GetRoles& query,
                          const share_report& shares,
                          session::RoleList& out) const {
  std::map<std::string, session::RoleSummary> all;
  for (const auto& share : shares.roles) {
    all[share.name].set_dominant_share(share.dominant_share);
    *all[share.name].mutable_allocated() = resources_to_wire(share.allocated);
  }
  state_.for_each_framework([&](const framework_record& framework) {
    if (!framework.has_ended())
      for (const auto& role : roles_of(framework.info))
        all[role].add_frameworks()->set_value(framework.id.text());
    return true;
  });
  for (const auto& [role, sums] : consumption_by_role(state_)) {
    amounts_to_wire(sums.consumed, *all[role].mutable_consumed());
    amounts_to_wire(sums.reserved, *all[role].mutable_reserved());
  }
  for (const auto& [role, config] : state_.roles()) {
    all[role].set_weight(static_cast<double>(config.weight_milli) / 1000);
    amounts_to_wire(config.guarantees, *all[role].mutable_guarantees());
    amounts_to_wire(config.limits, *all[role].mutable_limits());
    for (auto above = parent_role(role); !above.empty();
         above = parent_role(above))
      all.try_emplace(std::string{above});
  }
  if (leading_ != nullptr)
    for (const auto& [role, bytes] : leading_->disk_quota.sums(state_))
      if (auto known = all.find(role); known != all.end())
        known->second.set_unrequested_disk(static_cast<double>(bytes >> 20U));
  list_page page{out, query.page(), query.page().after(), settings_};
  for (auto at = all.upper_bound(query.page().after());
       at != all.end() && !page.is_full(); ++at) {
    auto& one = *out.add_roles() = std::move(at->second);
    one.set_name(at->first);
    one.set_dominant_share(one.dominant_share());
    if (!one.has_weight())
      one.set_weight(1);
    page.added(at->first, one);
  }
}

void tool_listings::machines(session::MachineList& out) const {
  out = state_.schedule().list();
  if (leading_ != nullptr)
    for (const auto& [key, answer] : leading_->inverse_offers)
      *out.add_answers() = answer;
}

} // namespace agora
