// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/network/agent_feed.hpp"

#include "runtime/network/network_changes.hpp"

#include <algorithm>
#include <iterator>

namespace agora::network {

namespace {

/// An update ends with the item that exceeds this.
constexpr size_t update_bytes_limit = size_t{256} << 10;

} // namespace

uint64_t update_sender::send(const agent_id& agent, Update update,
                             const std::string& services) {
  auto session = *context_.agents.session_of(agent);
  update.set_sequence(++sequence_);
  update.set_may_be_old(context_.state.is_restore_unconfirmed());
  auto bytes = update.SerializeAsString() + services;
  context_.sending[session].add(bytes.size());
  context_.out.to_agent(session).set_network(std::move(bytes));
  return sequence_;
}

Update update_sender::settings() const {
  Update update;
  const auto& logged = context_.state.network().settings();
  if (!logged) {
    update.set_is_disabled(true);
    return update;
  }
  auto& told = *update.mutable_settings() = *logged;
  if (logged->encrypt())
    update.set_tunnels_hosts(tunnels_hosts_);
  if (logged->mesos_dns().empty())
    for (const auto& master : context_.master_addresses)
      if (auto server = master.substr(0, master.rfind(':')) + ":53";
          std::ranges::count(told.mesos_dns(), server) == 0)
        told.add_mesos_dns(server);
  if (told.mesos_dns().empty())
    told.add_mesos_dns(context_.settings.address.host + ":53");
  return update;
}

const fed_agent* agent_feed::find(const agent_id& agent) const {
  auto found = agents_.find(agent);
  return found != agents_.end() && found->second.snapshot != 0
             && context_.agents.attached(agent)
           ? &found->second
           : nullptr;
}

void agent_feed::take(const agent_id& agent, const Report& report) {
  if (!report.has_state() && !agents_.contains(agent))
    return;
  auto& fed = agents_[agent];
  if (report.has_applied())
    fed.applied = std::min(report.applied(), fed.sent);
  if (!report.has_state())
    return;
  fed.nodes_digest = report.state().nodes_digest();
  std::set<identity> clients;
  for (const auto& client : report.state().clients())
    clients.insert(identity_of(client));
  set_clients(agent, fed, std::move(clients));
  behind_.insert(agent);
}

void agent_feed::set_clients(const agent_id& agent, fed_agent& fed,
                             std::set<identity> clients) {
  auto before = std::exchange(fed.audiences, {});
  for (const auto& client : clients) {
    fed.audiences.merge(audiences_of(client));
    if (fed.clients.contains(client))
      continue;
    fed.unserved.insert(client);
    fed.unsent_tenants.insert(client.tenant);
    planner_.want_tenant(client.tenant);
  }
  std::erase_if(fed.unserved, [&](const identity& client) {
    return !clients.contains(client);
  });
  fed.clients = std::move(clients);
  std::vector<audience> changed;
  std::ranges::set_symmetric_difference(before, fed.audiences,
                                        std::back_inserter(changed));
  for (const auto& one : changed) {
    if (before.contains(one))
      listeners_.remove(one, agent);
    else
      listeners_.add(one, agent);
    for (const auto& name : directory_.open_to(one))
      if (const auto& admitted = directory_.find(name)->audiences;
          have_common(admitted, before) != have_common(admitted, fed.audiences))
        fed.unsent_services[name] = false;
  }
}

void agent_feed::forget(const agent_id& agent) {
  behind_.erase(agent);
  if (auto old = agents_.extract(agent))
    for (const auto& one : old.mapped().audiences)
      listeners_.remove(one, agent);
}

void agent_feed::repeat_snapshots() {
  for (auto& [agent, fed] : agents_) {
    auto old = std::exchange(fed, {});
    set_clients(agent, fed, std::move(old.clients));
    behind_.insert(agent);
  }
}

void agent_feed::node_changed(const std::string& node) {
  nodes_digest_.clear();
  for (auto& [agent, fed] : agents_)
    if (fed.has_begun_snapshot) {
      fed.unsent_nodes.insert(node);
      behind_.insert(agent);
    }
}

void agent_feed::tenant_changed(const std::string& tenant) {
  for (const auto& agent : listeners_.of(whole_tenant(tenant))) {
    agents_.at(agent).unsent_tenants.insert(tenant);
    behind_.insert(agent);
  }
}

void agent_feed::service_changed(const identity& name,
                                 const audience_set& concerned) {
  std::set<agent_id> told;
  for (const auto& clients : concerned)
    told.insert(listeners_.of(clients).begin(), listeners_.of(clients).end());
  // After a restore, agents keep instances that the leader does not know.
  auto are_alike = !context_.state.is_restore_unconfirmed();
  for (const auto& agent : told) {
    auto& fed = agents_.at(agent);
    auto has_last
      = are_alike && fed.snapshot != 0 && !fed.unsent_services.contains(name);
    fed.unsent_services[name] = has_last;
    behind_.insert(agent);
  }
}

/// A snapshot replaces all that the agent has, so an early one would cut off
/// its running tasks.
bool agent_feed::awaits_log(const agent_id& agent, const fed_agent& fed) const {
  return planner_.is_pending(agent)
         || std::ranges::any_of(fed.clients, [this](const identity& client) {
              return planner_.is_pending(number_key{client.tenant, ""})
                     || planner_.is_pending(
                       number_key{client.tenant, client.name});
            });
}

void agent_feed::add_served(fed_agent& fed, Update& update,
                            size_t& bytes) const {
  std::erase_if(fed.unserved, [&](const identity& client) {
    const auto* own = client.name.empty() ? nullptr : directory_.find(client);
    if (bytes >= update_bytes_limit || (own != nullptr && own->update.empty())
        || context_.state.network().number_of({client.tenant, ""}) == 0)
      return false;
    bytes += (*update.add_served() = to_message(client)).ByteSizeLong();
    return true;
  });
}

Update agent_feed::begin_snapshot(const agent_id& agent, fed_agent& fed) {
  const auto& nodes = context_.state.network().nodes();
  auto update = sender_.settings();
  update.set_begins_snapshot(true);
  update.set_agent_id(agent.text());
  if (nodes_digest_.empty())
    nodes_digest_ = nodes_digest(nodes);
  if (!nodes.empty() && fed.nodes_digest == nodes_digest_)
    update.set_keeps_nodes(true);
  else
    for (const auto& [id, node] : nodes)
      fed.unsent_nodes.insert(id);
  return update;
}

bool agent_feed::send_next(const agent_id& agent, fed_agent& fed) {
  const auto& table = context_.state.network();
  auto update = std::exchange(fed.has_begun_snapshot, true)
                  ? Update{}
                  : begin_snapshot(agent, fed);
  size_t bytes = 0;
  auto fill = [&](auto& unsent, auto add) {
    for (; !unsent.empty() && bytes < update_bytes_limit;
         unsent.erase(unsent.begin()))
      bytes += add(*unsent.begin());
  };
  fill(fed.unsent_nodes, [&](const std::string& id) {
    auto& made = *update.add_nodes();
    made.set_agent_id(id);
    if (const auto* node = table.find_node(id))
      made = *node;
    return made.ByteSizeLong();
  });
  fill(fed.unsent_tenants, [&](const std::string& tenant) {
    if (auto number = table.number_of({tenant, ""})) {
      auto& made = *update.add_tenants();
      made.set_tenant(tenant);
      made.set_number(number);
    }
    return tenant.size();
  });
  std::string services;
  fill(fed.unsent_services, [&](const auto& entry) {
    const auto& [name, has_last] = entry;
    const auto* service = directory_.find(name);
    if (service == nullptr || !have_common(service->audiences, fed.audiences))
      return (*update.add_services()->mutable_identity() = to_message(name))
        .ByteSizeLong();
    const auto& news = has_last && !service->change.empty() ? service->change
                                                            : service->update;
    services += news;
    return news.size();
  });
  if (fed.snapshot == 0 && bytes < update_bytes_limit)
    update.set_ends_snapshot(true);
  add_served(fed, update, bytes);
  auto ends_snapshot = update.ends_snapshot();
  if (ends_snapshot || !services.empty() || !update.services().empty())
    fed.sent = sender_.send(agent, std::move(update), services);
  else if (update.ByteSizeLong() > 0)
    sender_.send(agent, std::move(update));
  if (ends_snapshot)
    fed.snapshot = fed.sent;
  return bytes >= update_bytes_limit;
}

bool agent_feed::flush() {
  auto is_held_back = false;
  std::erase_if(behind_, [&](const agent_id& agent) {
    auto& fed = agents_.at(agent);
    if (!context_.agents.attached(agent))
      return true;
    if (!fed.has_begun_snapshot && awaits_log(agent, fed))
      return false;
    while (!context_.is_full(*context_.agents.session_of(agent)))
      if (!send_next(agent, fed))
        return fed.unserved.empty();
    is_held_back = true;
    return false;
  });
  return is_held_back;
}

} // namespace agora::network
