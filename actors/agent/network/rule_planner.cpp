// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/rule_planner.hpp"

#include "actors/agent/network/rule_chains.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace agora::network {

namespace {

std::string mark_text(uint32_t number) {
  return std::to_string(marked_bit | number);
}

/// A key of several fields.
template <class First, class Second>
std::string joined(const First& first, const Second& second) {
  return fmt::format("{} . {}", first, second);
}

/// A Compose project is such a group. Its services' steps and consoles have
/// ids further below it.
bool shares_top_group(const identity& client, const identity& service) {
  auto group = client.name.substr(0, client.name.find('/', 1));
  return !group.empty() && entry_allows(group, client.tenant, service);
}

/// Replaces `last`, and returns what is in only one of the two.
template <class Sorted>
Sorted replace_and_compare(Sorted& last, Sorted now) {
  Sorted differences;
  std::set_symmetric_difference(last.begin(), last.end(), now.begin(),
                                now.end(),
                                std::inserter(differences, differences.end()));
  last = std::move(now);
  return differences;
}

} // namespace

std::vector<const Instance*> plan_slots(const Service& service,
                                        const address_plan& plan,
                                        const std::set<ipv4>& silent) {
  const auto& record = service.record();
  std::vector<const Instance*> stable;
  std::vector<const Instance*> canaries;
  for (const auto& one : service.instances())
    if (one.is_ready() && !silent.contains(plan.subnet_of(one.address()).first))
      (one.is_canary() && record.has_canary_percent() ? canaries : stable)
        .push_back(&one);
  if (stable.empty() && canaries.empty() && !silent.empty())
    return plan_slots(service, plan, {});
  if (canaries.empty() || record.canary_percent() == 0)
    return stable;
  if (stable.empty())
    return canaries;
  // Four slots or more for each instance keep their shares roughly equal.
  auto hundreds = (stable.size() + canaries.size()) / 25 + 1;
  std::vector<const Instance*> slots;
  for (size_t i = 0; i < hundreds * 100; ++i) {
    const auto& from
      = i < hundreds * record.canary_percent() ? canaries : stable;
    slots.push_back(from[i % from.size()]);
  }
  return slots;
}

std::vector<const Instance*> plan_replica_slots(const Service& service,
                                                const address_plan& plan,
                                                const std::set<ipv4>& silent) {
  std::vector<const Instance*> slots;
  for (const auto& one : service.instances())
    if (one.role() == InstanceRecord::REPLICA
        && !silent.contains(plan.subnet_of(one.address()).first))
      slots.push_back(&one);
  return slots.empty() && !silent.empty()
           ? plan_replica_slots(service, plan, {})
           : slots;
}

std::map<ipv4, std::set<ipv4>> claimants_by_address(const network_view& view) {
  std::map<ipv4, std::set<ipv4>> all;
  for (const auto& [name, service] : view.services()) {
    if (!service.record().has_primary() || !view.settings())
      continue;
    auto& claimants
      = all[address_plan{*view.settings()}.virtual_address(service.number())];
    for (const auto& one : service.instances())
      if (one.role() == InstanceRecord::CLAIMANT)
        claimants.insert(one.address());
  }
  return all;
}

std::set<ipv4> unrouted_among(const rule_inputs& inputs,
                              std::set<ipv4> addresses) {
  if (addresses.empty() || !inputs.view.settings())
    return addresses;
  const address_plan plan{*inputs.view.settings()};
  for (const auto& [name, service] : inputs.view.services())
    for (auto slots_of : {plan_slots, plan_replica_slots})
      for (const auto* one : slots_of(service, plan, inputs.silent))
        addresses.erase(one->address());
  return addresses;
}

std::string rule_planner::pick(size_t slots) {
  if (pick_chains_.insert(slots).second)
    next_.script += pick_script(layout_.table(), slots);
  return "goto pick_" + std::to_string(slots);
}

/// A service's elements also depend on this agent's tasks and silent peers.
void rule_planner::add_affected(const rule_inputs& inputs,
                                std::set<identity>& changed) {
  decltype(clients_) clients;
  decltype(tenants_) tenants;
  for (const auto& [address, member] : inputs.members) {
    const auto& who = member.identity();
    clients.emplace(identity_of(who), address);
    tenants[who.tenant()] = inputs.view.tenant_number(who.tenant());
  }
  auto moved = replace_and_compare(clients_, std::move(clients));
  auto renumbered = replace_and_compare(tenants_, std::move(tenants));
  auto flipped = replace_and_compare(silent_, inputs.silent);
  if (has_table_ && moved.empty() && renumbered.empty() && flipped.empty())
    return;
  const address_plan plan{*inputs.view.settings()};
  auto has_flipped = [&](const Instance& one) {
    return flipped.contains(plan.subnet_of(one.address()).first);
  };
  for (const auto& entry : inputs.view.services()) {
    const auto& record = entry.second.record();
    auto is_allowed = [&](const auto& client) {
      return may_reach(client.first, entry.first, record);
    };
    if (!has_table_ || renumbered.contains(entry.first.tenant)
        || (record.has_policy() && std::ranges::any_of(moved, is_allowed))
        || (!flipped.empty()
            && std::ranges::any_of(entry.second.instances(), has_flipped)))
      changed.insert(entry.first);
  }
}

void rule_planner::plan_members(const rule_inputs& inputs) {
  std::vector<element> all;
  for (const auto& [number, member] : inputs.members) {
    auto address = ipv4_text(number);
    auto link = '"' + member.link() + '"';
    auto tenant = tenants_.at(member.identity().tenant());
    all.push_back({"links", link});
    // Such a task is cut off: it must not pass for one of another tenant, or of
    // the agent that has its subnet now.
    if (tenant == 0 || !layout_.own.contains(number))
      continue;
    all.push_back({"sources", joined(link, address)});
    if (member.is_internal())
      all.push_back({"internal", address});
    all.push_back({"hairpins", joined(address, address)});
    all.push_back({"tenants", address, mark_text(tenant)});
    const auto* service = inputs.view.find(identity_of(member.identity()));
    if (service != nullptr)
      all.push_back(
        {"admitted", joined(address, mark_text(service->number()))});
    if (service != nullptr ? !service->record().has_policy()
                           : !member.is_closed())
      all.push_back({"admitted", joined(address, mark_text(tenant))});
  }
  elements_.assign("members", std::move(all));
}

void rule_planner::plan_peers(const rule_inputs& inputs) {
  if (peers_ == inputs.peers)
    return;
  peers_ = inputs.peers;
  std::vector<element> all;
  all.reserve(peers_.size());
  for (const auto& one : peers_) {
    all.push_back({"peers", ipv4_text(layout_.tunnel_end(one))});
    if (layout_.encrypts && layout_.has_tunnel)
      all.push_back({"machines", ipv4_text(one.address)});
  }
  elements_.assign("peers", std::move(all));
}

rule_planner::planned_service
rule_planner::plan_service(const rule_inputs& inputs, const identity& name) {
  planned_service planned;
  std::vector<element> all;
  if (const auto* service = inputs.view.find(name)) {
    const address_plan plan{*inputs.view.settings()};
    auto mark = mark_text(service->number());
    auto tenant = tenants_.find(name.tenant);
    auto add_front = [&](ipv4 front, const auto& slots) {
      auto address = ipv4_text(front);
      for (size_t i = 0; i < slots.size(); ++i) {
        all.push_back(
          {"slots", joined(address, i), ipv4_text(slots[i]->address())});
        planned.routed.insert(slots[i]->address());
      }
      if (!slots.empty())
        all.push_back({"services", address, pick(slots.size())});
      if (!service->record().has_policy() && tenant != tenants_.end())
        all.push_back(
          {"shared", joined(mark_text(tenant->second), address), mark});
    };
    add_front(plan.virtual_address(service->number()),
              plan_slots(*service, plan, inputs.silent));
    if (service->record().has_replicas_address())
      add_front(service->record().replicas_address(),
                plan_replica_slots(*service, plan, inputs.silent));
    // A former primary may still be routed, as a replica.
    next_.unroutes = next_.unroutes || service->record().has_primary();
    if (service->record().has_policy()) {
      for (const auto& one : service->instances())
        all.push_back({"guarded", ipv4_text(one.address()), mark});
      for (const auto& [client, source] : clients_)
        if (may_reach(client, name, service->record())
            && (!inputs.members.at(source).is_internal()
                || shares_top_group(client, name)))
          all.push_back({"allowed", joined(ipv4_text(source), mark)});
    }
    for (const auto& vip : service->record().vips())
      if (tenant != tenants_.end() && tenant->second != 0 && vip.address() != 0)
        planned.vips.emplace(name.tenant, vip.address(), vip.port());
  }
  elements_.assign(name.tenant + ":" + name.name, std::move(all));
  return planned;
}

void rule_planner::plan_vip(const rule_inputs& inputs, const vip_key& key) {
  const auto& [tenant, address, port] = key;
  const address_plan plan{*inputs.view.settings()};
  auto front = joined(mark_text(inputs.view.tenant_number(tenant)),
                      joined(ipv4_text(address), port));
  std::vector<element> all;
  size_t slots = 0;
  auto add_slot = [&](const Instance& one, uint32_t index) {
    auto at = static_cast<int>(index);
    if (at < 0 || at >= one.ports_size() || one.ports(at) == 0)
      return;
    for (const auto* set : {"tcp_slots", "udp_slots"})
      all.push_back({set, joined(front, slots),
                     joined(ipv4_text(one.address()), one.ports(at))});
    ++slots;
  };
  for (const auto& name : vip_services_[key]) {
    const auto& service = inputs.view.services().at(name);
    for (const auto& vip : service.record().vips())
      if (vip.address() == address && vip.port() == port)
        for (const auto* one : plan_slots(service, plan, inputs.silent))
          add_slot(*one, vip.port_index());
  }
  // Without a verdict, a connection to a VIP's own address would leave the
  // cluster.
  if (vip_services_[key].empty())
    vip_services_.erase(key);
  else
    all.push_back({"vips", front, slots > 0 ? pick(slots) : "goto refuse"});
  elements_.assign(joined(tenant, joined(address, port)), std::move(all));
}

rule_change rule_planner::plan(const rule_inputs& inputs,
                               std::set<identity> changed) {
  add_affected(inputs, changed);
  if (!std::exchange(has_table_, true))
    next_ = {table_script(layout_), true};
  plan_members(inputs);
  std::set<vip_key> vips;
  for (const auto& name : changed) {
    auto& now = services_[name];
    auto before = std::exchange(now, plan_service(inputs, name));
    if (!std::ranges::includes(now.routed, before.routed))
      next_.unroutes = true;
    for (const auto& key : before.vips)
      vip_services_[key].erase(name);
    for (const auto& key : now.vips)
      vip_services_[key].insert(name);
    vips.merge(before.vips);
    vips.insert(now.vips.begin(), now.vips.end());
    if (inputs.view.find(name) == nullptr)
      services_.erase(name);
  }
  for (const auto& key : vips)
    plan_vip(inputs, key);
  plan_peers(inputs);
  next_.script += elements_.take_script(layout_.table());
  return std::exchange(next_, {});
}

} // namespace agora::network
