// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/network_view.hpp"

#include "runtime/network/network_changes.hpp"
#include "runtime/network/network_names.hpp"

#include <utility>

namespace agora::network {

namespace {

std::string host_of(const Vip& vip) {
  return vip.name() + std::string{vip_suffix};
}

std::set<identity> hosts_of(const Service& service) {
  const auto& own = service.identity();
  std::set<identity> hosts{{own.tenant(), dotted_name(own.name())}};
  for (const auto& vip : service.record().vips())
    if (!vip.name().empty())
      hosts.insert({own.tenant(), host_of(vip)});
  for (const auto& alias : service.record().aliases())
    hosts.insert({own.tenant(), dotted_alias(own.name(), alias)});
  for (const auto& host : replica_hosts(own.name(), service.record()))
    hosts.insert({own.tenant(), host});
  return hosts;
}

std::vector<ipv4> addresses_of(const Service& service,
                               const name_candidate& asked,
                               const address_plan& plan) {
  if (asked.instance) {
    std::vector<ipv4> found;
    for (const auto& one : service.instances())
      if (one.has_number() && one.number() == *asked.instance)
        found.push_back(one.address());
    return found;
  }
  for (const auto& vip : service.record().vips())
    if (host_of(vip) == asked.service.name)
      return vip.address() != 0 ? std::vector{vip.address()}
                                : std::vector<ipv4>{};
  if (const auto& record = service.record();
      replica_hosts(service.identity().name(), record)
        .contains(asked.service.name))
    return record.has_replicas_address()
             ? std::vector{record.replicas_address()}
             : std::vector<ipv4>{};
  return {plan.virtual_address(service.number())};
}

} // namespace

void network_view::erase(const identity& name) {
  if (auto old = services_.extract(name))
    for (const auto& host : hosts_of(old.mapped()))
      if (hosts_[host].erase(name); hosts_[host].empty())
        hosts_.erase(host);
}

void network_view::put(const identity& name, const Service& service) {
  erase(name);
  if (service.number() == 0)
    return;
  services_[name] = service;
  for (const auto& host : hosts_of(service))
    hosts_[host].insert(name);
}

void network_view::complete(Update& update) const {
  if (update.keeps_nodes()) {
    auto later = std::exchange(*update.mutable_nodes(), {});
    for (const auto& entry : nodes_)
      *update.add_nodes() = entry.second;
    update.mutable_nodes()->MergeFrom(later);
    update.clear_keeps_nodes();
  }
  for (auto& service : *update.mutable_services())
    if (const auto* known = find(identity_of(service.identity()));
        known != nullptr && service.is_change())
      service = apply_change(*known, service);
}

std::set<identity> network_view::apply(const Update& update) {
  std::set<identity> changed;
  if (update.is_disabled()
      || (update.ends_snapshot() && !update.may_be_old())) {
    for (const auto& entry : services_)
      changed.insert(entry.first);
    *this = {};
  }
  if (update.has_settings()) {
    settings_ = update.settings();
    tunnels_hosts_ = update.tunnels_hosts();
  }
  if (update.has_agent_id())
    agent_id_ = update.agent_id();
  // A node that was kept through a restore may have lost its subnet.
  std::set<ipv4> taken;
  for (const auto& node : update.nodes())
    taken.insert(node.subnet());
  if (!taken.empty())
    std::erase_if(nodes_, [&](const auto& entry) {
      return taken.contains(entry.second.subnet());
    });
  for (const auto& node : update.nodes()) {
    nodes_.erase(node.agent_id());
    if (node.subnet() != 0)
      nodes_[node.agent_id()] = node;
  }
  for (const auto& tenant : update.tenants())
    tenants_[tenant.tenant()] = tenant.number();
  for (auto service : update.services()) {
    auto name = identity_of(service.identity());
    if (const auto* known = find(name);
        known != nullptr && update.may_be_old() && service.instances().empty())
      *service.mutable_instances() = known->instances();
    put(name, service);
    changed.insert(std::move(name));
  }
  return changed;
}

Update network_view::snapshot() const {
  Update all;
  all.set_ends_snapshot(true);
  if (settings_)
    *all.mutable_settings() = *settings_;
  if (tunnels_hosts_)
    all.set_tunnels_hosts(true);
  all.set_agent_id(agent_id_);
  for (const auto& [id, node] : nodes_)
    *all.add_nodes() = node;
  for (const auto& [name, number] : tenants_) {
    auto& tenant = *all.add_tenants();
    tenant.set_tenant(name);
    tenant.set_number(number);
  }
  for (const auto& [name, service] : services_)
    *all.add_services() = service;
  return all;
}

const cluster::NetworkNode* network_view::own_node() const {
  auto found = nodes_.find(agent_id_);
  return settings_ && found != nodes_.end() ? &found->second : nullptr;
}

const Service* network_view::find(const identity& name) const {
  auto found = services_.find(name);
  return found != services_.end() ? &found->second : nullptr;
}

uint32_t network_view::tenant_number(const std::string& tenant) const {
  auto found = tenants_.find(tenant);
  return found != tenants_.end() ? found->second : 0;
}

std::optional<std::vector<ipv4>>
network_view::resolve(const identity& client, const std::string& host) const {
  for (const auto& asked : name_candidates(client, host))
    if (auto found = hosts_.find(asked.service);
        settings_ && found != hosts_.end())
      // An alias must not take an app's own name away from it.
      for (auto takes_aliases : {false, true})
        for (const auto& name : found->second)
          if (const auto& service = services_.at(name);
              (takes_aliases || dotted_name(name.name) == asked.service.name)
              && may_reach(client, name, service.record()))
            return addresses_of(service, asked, address_plan{*settings_});
  return std::nullopt;
}

} // namespace agora::network
