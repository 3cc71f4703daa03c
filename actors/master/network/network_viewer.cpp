// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/network/network_viewer.hpp"

#include "actors/master/network/encryption_rules.hpp"
#include "runtime/base/words.hpp"
#include "runtime/security/authorization.hpp"
#include "runtime/security/project_access.hpp"
#include "storage/cluster/access/task_policies.hpp"

namespace agora::network {

namespace {

std::string vip_host(const Vip& vip) {
  return vip.name().empty() ? ipv4_text(vip.address())
                            : vip.name() + std::string{vip_suffix};
}

std::string deciding_rule(const identity& client, const identity& service,
                          const ServiceRecord& record) {
  if (!record.has_policy())
    return client.tenant == service.tenant
             ? "the target has no `allow`, so all tasks of its tenant may "
               "connect"
             : "the target has no `allow`, so only tasks of its own tenant may "
               "connect";
  if (client == service)
    return "the instances of a service may connect to each other";
  for (const auto& entry : record.policy().allow())
    if (entry_allows(entry, service.tenant, client))
      return "`allow` of " + service.name + " has " + entry;
  return "`allow` of " + service.name + " lacks "
         + (client.tenant == service.tenant ? "" : client.tenant + ":")
         + client.name;
}

const char* instance_state(const known_instance& instance,
                           const Condition& client) {
  if (instance.record.state() == InstanceRecord::DRAINING)
    return "draining";
  if (!instance.is_ready && !instance.is_replica)
    return "not ready";
  for (const auto& peer : client.peers())
    if (peer.kind() == PeerProblem::SILENT
        && peer.agent_id() == instance.agent.text())
      return "silent";
  if (instance.is_replica)
    return "replica";
  return instance.record.is_canary() ? "canary" : "ready";
}

std::string unknown_host_problem(const std::string& host) {
  if (host == "localhost" || parse_ipv4(host).value_or(0) >> 24 == 127)
    return host
           + " is the client's own task. Connect to the server's name, which "
             "`agora network` lists.";
  return "No app on the cluster network is known to this client as " + host
         + ". Use a name that `agora network` lists; if the server is missing "
           "there, give it `network: cluster`.";
}

} // namespace

bool network_viewer::sees(const std::string& tenant) const {
  return !authorize_in_project(who.get(), permission::view, tenant);
}

ipv4 network_viewer::virtual_address(const number_key& key) const {
  const auto& table = context.state.network();
  auto number = table.number_of(key);
  return number != 0 ? address_plan{*table.settings()}.virtual_address(number)
                     : 0;
}

Overview::Agent network_viewer::describe(const agent_record& agent) const {
  const auto& table = context.state.network();
  Overview::Agent made;
  made.set_agent_id(agent.id.text());
  made.set_hostname(agent.hostname);
  made.set_is_attached(context.agents.attached(agent.id));
  if (nodes.is_awaited(agent.id) || planner.is_pending(agent.id))
    made.set_is_awaited(true);
  auto condition = nodes.condition_of(agent.id);
  if (!sees("")) {
    // A tenant also finds this among the agent's missing features.
    made.mutable_condition()->set_problem(condition.problem());
    return made;
  }
  *made.mutable_condition() = std::move(condition);
  if (const auto* node = table.find_node(agent.id.text())) {
    const address_plan addresses{*table.settings()};
    made.set_subnet(addresses.subnet_of(node->subnet()).text());
    made.set_address(ipv4_text(node->address()));
    made.set_addresses_limit(addresses.addresses_limit());
  }
  return made;
}

void network_viewer::add_warnings(const identity& name,
                                  ServiceView& view) const {
  const auto& service = *directory.find(name);
  view.mutable_warnings()->Assign(service.warnings.begin(),
                                  service.warnings.end());
  for (const auto& entry : service.record.policy().allow())
    if (auto tenant = named_by(entry, name.tenant).tenant;
        sees(tenant) && !is_known_tenant(context.state, tenant))
      view.add_warnings("allow: " + quoted_excerpt(entry)
                        + " names a tenant that does not exist");
  for (const auto& key : service.number_keys)
    if (planner.is_refused(key))
      view.add_warnings("no virtual address is left for " + key.second
                        + "; a tenant may have half of them");
  if (std::ranges::any_of(directory.tasks_of(name), [this](const auto& task) {
        return directory.find(task)->is_foreign;
      }))
    view.add_warnings(
      "its instances in a role of another tenant get no connections");
}

ServiceView network_viewer::describe(const identity& name) const {
  const auto& service = *directory.find(name);
  ServiceView view;
  view.set_tenant(name.tenant);
  view.set_name(is_service_name(name.name) ? name.name
                                           : quoted_excerpt(name.name));
  if (auto address = virtual_address({name.tenant, name.name}))
    view.set_address(ipv4_text(address));
  view.set_has_policy(service.record.has_policy());
  view.set_instances(static_cast<uint32_t>(directory.tasks_of(name).size()));
  auto replicas
    = std::ranges::count_if(directory.tasks_of(name), [this](const auto& task) {
        return directory.find(task)->is_replica;
      });
  view.set_ready(static_cast<uint32_t>(service.ready + replicas));
  if (!sees(name.tenant))
    return view;
  *view.mutable_allow() = service.record.policy().allow();
  *view.mutable_aliases() = service.record.aliases();
  if (service.record.has_primary())
    view.add_aliases(replicas_prefix + dotted_name(name.name));
  for (const auto& vip : service.record.vips())
    view.add_vips(vip_host(vip) + ":" + std::to_string(vip.port()));
  if (service.record.has_canary_percent())
    view.set_canary_percent(service.record.canary_percent());
  add_warnings(name, view);
  return view;
}

Overview network_viewer::overview(const Query& query) const {
  Overview made;
  const auto& settings = context.state.network().settings();
  if (!settings)
    return made;
  *made.mutable_settings() = *settings;
  size_t bytes = 0;
  auto has_room = [&](size_t limit) {
    if (bytes >= limit)
      made.set_is_truncated(true);
    return bytes < limit;
  };
  context.state.for_each_agent([&](const agent_record& agent) {
    if (agent.state != cluster::AGENT_GONE
        && has_room(context.settings.query_bytes_limit / 2))
      bytes += (*made.add_agents() = describe(agent)).ByteSizeLong();
    return true;
  });
  if (auto delaying = agents_delaying_encryption(context, nodes);
      delaying && sees(""))
    for (auto& agent : *made.mutable_agents())
      if (delaying->contains(agent.agent_id()))
        agent.set_delays_encryption(true);
  auto project = project_of(who);
  auto group = query.name() + (query.name().ends_with('/') ? "" : "/");
  for (const auto& [name, service] : directory.services())
    if ((!query.has_tenant() || name.tenant == query.tenant())
        && (query.name().empty() || (name.name + "/").starts_with(group))
        && sees(name.tenant) && project.contains(name.name)
        && has_room(context.settings.query_bytes_limit))
      bytes += (*made.add_services() = describe(name)).ByteSizeLong();
  return made;
}

void network_viewer::match_vips(const std::string& tenant,
                                const std::string& host, uint32_t port,
                                std::vector<meaning>& found) const {
  for (const auto& [name, service] : directory.services())
    for (const auto& vip : service.record.vips()) {
      auto address = vip.name().empty() ? vip.address()
                                        : virtual_address(vip_key(tenant, vip));
      if (name.tenant != tenant
          || (host != vip_host(vip) && host != ipv4_text(address)))
        continue;
      if (vip.port() == port)
        found.push_back({name, service.update.empty() ? 0 : address});
      else
        found.push_back({name, 0,
                         "The VIP lacks this port. Connect to port "
                           + std::to_string(vip.port()) + "."});
    }
  // Another port of the VIP matters only if nothing has the right one.
  if (std::ranges::any_of(found, &meaning::address))
    std::erase_if(found, [](const meaning& one) {
      return one.address == 0;
    });
}

void network_viewer::match_address(ipv4 address,
                                   std::vector<meaning>& found) const {
  for (const auto& [name, service] : directory.services())
    if (virtual_address({name.tenant, name.name}) == address
        || std::ranges::any_of(directory.tasks_of(name), [&](const auto& task) {
             return directory.find(task)->address == address;
           }))
      found.push_back({name, address});
}

void network_viewer::match_name(const name_candidate& candidate,
                                std::vector<meaning>& found) const {
  const auto& [tenant, dotted] = candidate.service;
  // As on agents, an app's own name comes before the aliases of others.
  std::vector<identity> named;
  for (const auto& [name, service] : directory.services())
    if (name.tenant == tenant && name.name.size() == dotted.size() + 1
        && dotted_name(name.name) == dotted)
      named.push_back(name);
  for (const auto& [name, service] : directory.services())
    for (const auto& alias : service.record.aliases())
      if (name.tenant == tenant && dotted_alias(name.name, alias) == dotted)
        named.push_back(name);
  for (const auto& name : named) {
    auto address
      = candidate.instance ? 0 : virtual_address({name.tenant, name.name});
    for (const auto& task : directory.tasks_of(name))
      if (const auto& one = *directory.find(task);
          one.record.has_number() && one.record.number() == candidate.instance
          && (address == 0 || one.is_ready))
        address = one.address;
    found.push_back({name, address});
    if (candidate.instance)
      found.back().problem
        = "No instance of " + name.name + " runs with the number "
          + std::to_string(*candidate.instance)
          + ". Numbers start at 0, and need `numbered: true`.";
  }
  for (const auto& [name, service] : directory.services())
    if (name.tenant == tenant
        && replica_hosts(name.name, service.record).contains(dotted))
      found.push_back({name, virtual_address(replicas_key(name))});
}

void network_viewer::add_instances(const identity& name, const agent_id& from,
                                   Connection& answer) const {
  constexpr int targets_limit = 1'000;
  auto condition = nodes.condition_of(from);
  auto is_visible = sees(name.tenant);
  for (const auto& task : directory.tasks_of(name)) {
    const auto& instance = *directory.find(task);
    if (instance.address == 0 || answer.instances_size() == targets_limit)
      continue;
    auto& target = *answer.add_instances();
    target.set_address(ipv4_text(instance.address));
    target.set_state(instance_state(instance, condition));
    if (is_visible) {
      target.set_task_id(task.task.text());
      target.set_hostname(context.state.find_agent(instance.agent)->hostname);
    }
  }
}

Connection network_viewer::explain(const identity& client,
                                   const std::string& host, uint32_t port,
                                   const agent_id& from) const {
  Connection unknown;
  unknown.set_problem(unknown_host_problem(host));
  std::vector<meaning> found;
  match_vips(client.tenant, host, port, found);
  auto address = parse_ipv4(host);
  if (address && *address != 0)
    match_address(*address, found);
  if (address || host.ends_with(vip_suffix))
    unknown.add_tried(host + ":" + std::to_string(port));
  else
    for (const auto& candidate : name_candidates(client, host)) {
      match_name(candidate, found);
      unknown.add_tried(
        full_name({candidate.service.tenant, "/" + candidate.service.name}));
    }
  auto chosen = std::ranges::find_if(found, [&](const meaning& one) {
    return may_reach(client, one.service, directory.find(one.service)->record);
  });
  Connection answer;
  answer.set_is_allowed(chosen != found.end());
  if (!answer.is_allowed())
    chosen = std::ranges::find_if(found, [this](const meaning& one) {
      return sees(one.service.tenant);
    });
  if (chosen == found.end())
    return unknown;
  if (chosen->address != 0)
    answer.set_address(ipv4_text(chosen->address));
  else
    answer.set_problem(chosen->problem);
  if (!answer.is_allowed())
    answer.set_problem(
      "The policy refuses it; add the client to the target's `allow`.");
  const auto& name = chosen->service;
  answer.set_policy(deciding_rule(client, name, directory.find(name)->record));
  *answer.mutable_service() = describe(name);
  add_instances(name, from, answer);
  return answer;
}

} // namespace agora::network
