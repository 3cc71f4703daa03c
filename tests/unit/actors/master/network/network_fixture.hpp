// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/network/address_plan.hpp"
#include "runtime/network/network_changes.hpp"
#include "runtime/network/network_keys.hpp"
#include "runtime/network/network_policy.hpp"
#include "tests/unit/actors/master/sharing_fixture.hpp"

#include "agora/network/requests.pb.h"

namespace agora::test {

using network::identity;
using testing::HasSubstr;

/// An agent's side of the protocol, and what it has been told.
struct network_agent : peer {
  std::string uid;
  std::string software = "agent";
  network::Report::State state;
  uint64_t sequence = 0;
  int snapshots = 0;
  bool may_be_old = false;
  bool is_disabled = false;
  cluster::NetworkSettings settings;
  bool tunnels_hosts = false;
  std::map<std::string, uint32_t> subnets;
  std::map<std::string, uint32_t> tenants;
  std::map<identity, network::Service> services;
  std::set<identity> served;
  std::vector<uint32_t> draining;
  std::vector<network::Probe> probes;
  std::optional<network::Machines> machines;
  /// All that it has got, as sent.
  std::vector<network::Update> updates;

  void take_service(const network::Service& sent) {
    auto name = identity_of(sent.identity());
    if (sent.is_change())
      services.at(name) = network::apply_change(services.at(name), sent);
    else if (sent.number() == 0)
      services.erase(name);
    else
      services[name] = sent;
  }

  void take(const network::Update& update) {
    EXPECT_LT(std::exchange(sequence, update.sequence()), update.sequence());
    updates.push_back(update);
    if (update.has_machines()) {
      machines = update.machines();
      return;
    }
    is_disabled = update.is_disabled();
    if (update.begins_snapshot() || is_disabled) {
      subnets.clear();
      tenants.clear();
      services.clear();
      served.clear();
    }
    if (update.ends_snapshot())
      ++snapshots;
    may_be_old = update.may_be_old();
    if (update.has_settings()) {
      settings = update.settings();
      tunnels_hosts = update.tunnels_hosts();
    }
    for (const auto& node : update.nodes())
      if ((subnets[node.agent_id()] = node.subnet()) == 0)
        subnets.erase(node.agent_id());
    for (const auto& tenant : update.tenants())
      tenants[tenant.tenant()] = tenant.number();
    for (const auto& one : update.services())
      take_service(one);
    for (const auto& client : update.served()) {
      EXPECT_TRUE(served.insert(identity_of(client)).second);
      EXPECT_TRUE(tenants.contains(client.tenant()));
    }
    draining.insert(draining.end(), update.draining().begin(),
                    update.draining().end());
    probes.insert(probes.end(), update.probes().begin(), update.probes().end());
  }
};

/// A master with the tenants `alpha` and `bravo`, and fake agents. Messages are
/// given in Protobuf's text format.
class ClusterNetworkTest : public SharingTest {
protected:
  ClusterNetworkTest() : root(scheduler("*")) {
    add_tenant("alpha");
    add_tenant("bravo");
  }

  template <class Message>
  static Message parse(const std::string& text) {
    Message made;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &made));
    return made;
  }

  void add_tenant(const std::string& name) {
    bench.call(root.session,
               parse<call>("type: SET_CHILD set_child {child {name: '" + name
                           + "' role: '" + name + "' tenancy {}}}"));
  }

  /// It gets offers only within run().
  peer scheduler(const std::string& role, const std::string& id = {}) {
    auto made
      = subscribe({id, {role}, 1e6, true, {capability::AGENT_FEATURES}});
    suppress(made);
    return made;
  }

  void suppress(const peer& framework) {
    bench.call(framework.session, call_of(call::SUPPRESS, framework.id));
    for (const auto& offer : offers_of(framework))
      decline(framework, offer, 0);
  }

  /// @returns the error.
  std::string configure(const std::string& text = "settings {}") {
    session::ToolRequest request;
    request.set_set_network(
      parse<network::Configure>(text).SerializeAsString());
    return bench.ask(request).error().text();
  }

  network::Overview overview(const std::string& query = {}) {
    session::ToolRequest request;
    request.set_get_network(parse<network::Query>(query).SerializeAsString());
    network::Overview answer;
    EXPECT_TRUE(answer.ParseFromString(bench.ask(request).network()));
    return answer;
  }

  const network_table& table() const {
    return bench.state().network();
  }

  /// Attaches with the tasks that the log has, and does not report.
  void connect(network_agent& agent, const std::string& support = {}) {
    std::vector<session::HeldTask> held;
    if (!agent.id.empty())
      for (const auto* task : record(agent).tasks)
        held.push_back(
          held_task(task->framework->id.text(), *task->id, task->state));
    auto request = message(agent.uid, "cpus:1000;mem:100000", 1, held);
    *request.mutable_attach()->mutable_isolation()
      = parse<session::IsolationSupport>("mode: 'auto' " + support);
    request.mutable_attach()->set_software(agent.software);
    agent.session = bench.open();
    agent.sequence = 0;
    bench.from_agent(agent.session, request);
    hear(agent);
  }

  network_agent silent_agent(const std::string& uid,
                             const std::string& support = {}) {
    network_agent made;
    made.uid = uid;
    made.state.mutable_node()->set_address(0xc0000201);
    connect(made, support);
    return made;
  }

  network_agent join(const std::string& uid,
                     const std::set<identity>& clients = {}) {
    auto made = silent_agent(uid);
    list_clients(made, clients);
    return made;
  }

  network_agent& hear(network_agent& agent) {
    for (const auto& got : bench.take_agent(agent.session)) {
      if (got.has_attached())
        agent.id = got.attached().agent_id().value();
      EXPECT_LT(got.network().size(), size_t{1} << 20);
      if (network::Update update;
          got.has_network() && update.ParseFromString(got.network()))
        agent.take(update);
    }
    return agent;
  }

  /// Reports its state, and that it has applied all that it was sent.
  void tell(network_agent& agent, const std::string& more = {}) {
    auto made = parse<network::Report>(more);
    *made.mutable_state() = agent.state;
    made.set_applied(hear(agent).sequence);
    session::AgentMessage wrapped;
    wrapped.set_network(made.SerializeAsString());
    bench.from_agent(agent.session, wrapped);
    hear(agent);
  }

  void list_clients(network_agent& agent, const std::set<identity>& clients) {
    std::erase_if(hear(agent).served, [&](const identity& one) {
      return !clients.contains(one);
    });
    agent.state.clear_clients();
    for (const auto& client : clients)
      *agent.state.add_clients() = to_message(client);
    tell(agent);
  }

  session::StateRequest change_of(const std::string& key,
                                  const std::optional<std::string>& value) {
    session::StateRequest request;
    request.set_client(77);
    request.set_id(++last_id);
    request.mutable_erase()->set_key(key);
    if (value) {
      request.mutable_store()->set_key(key);
      request.mutable_store()->set_value(*value);
    }
    return request;
  }

  /// Erases the key without a value.
  void store(const peer& framework, const std::string& key,
             const std::optional<std::string>& value = {}) {
    bench.ask_state(framework.session,
                    change_of(std::string{network::key_prefix} + key, value));
  }

  void put_service(const peer& framework, const std::string& name,
                   const std::string& text = {}) {
    store(framework, "service" + name,
          parse<network::ServiceRecord>(text).SerializeAsString());
  }

  void put_instance(const peer& framework, const std::string& task,
                    const std::string& state,
                    const std::string& service = "/db") {
    store(framework, "instance/" + task,
          parse<network::InstanceRecord>("service: '" + service
                                         + "' state: " + state)
            .SerializeAsString());
  }

  void launch_joined(const peer& framework, const peer& agent,
                     const std::string& id,
                     const std::string& name = "cluster") {
    auto task = command_task(id, agent.id);
    if (!name.empty())
      *task.mutable_container() = parse<v1::ContainerInfo>(
        "type: MESOS network_infos {name: '" + name + "'}");
    bench.call(framework.session, call_of(call::REVIVE, framework.id));
    for (const auto& offer : offers_of(framework))
      if (offer.agent_id().value() == agent.id)
        launch_on(offer, framework, {task});
    suppress(framework);
  }

  void set_status(const peer& framework, const peer& agent,
                  const std::string& task, const std::string& text) {
    auto made = status_message(framework.id, task, v1::TASK_RUNNING,
                               std::to_string(++last_id));
    made.mutable_statuses()->mutable_entries(0)->mutable_status()->MergeFrom(
      parse<v1::TaskStatus>(text));
    bench.from_agent(agent.session, made);
  }

  static std::string at_address(uint32_t address) {
    return "container_status {network_infos {name: 'cluster' ip_addresses "
           "{ip_address: '"
           + network::ipv4_text(address) + "'}}}";
  }

  /// @returns the task's address.
  uint32_t run(const peer& framework, const peer& agent,
               const std::string& task) {
    launch_joined(framework, agent, task);
    auto address = table().nodes().at(agent.id).subnet() + ++last_host;
    set_status(framework, agent, task, at_address(address));
    return address;
  }

  void mark_gone(const peer& agent) {
    EXPECT_EQ(error_of("mark_agent_gone {force: true agent_id {value: '"
                       + agent.id + "'}}"),
              "");
  }

  void fail_over(size_t survivors = 0) {
    bench.restart(survivors);
    offers.clear();
  }

  peer root;
  uint64_t last_id = 0;
  uint32_t last_host = 1;
};

} // namespace agora::test
