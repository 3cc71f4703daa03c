// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/network/network_handler.hpp"
#include "actors/master/network/network_viewer.hpp"
#include "actors/master/state/framework_reports.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/network/network_keys.hpp"
#include "runtime/security/authorization.hpp"
#include "runtime/validation/network_options.hpp"

namespace agora::network {

// How network_handler answers the requests of operators.

namespace {

constexpr size_t open_probes_limit = 64;

status malformed_network_request() {
  return fail(errc::invalid_argument, "the request is malformed, or has a "
                                      "setting that this master does not know");
}

status leader_is_starting() {
  return fail(errc::conflict, "the leader is taking over; try again");
}

/// Also true while the task has no address yet.
bool is_on_cluster_network(const task_record& task) {
  v1::TaskInfo info;
  if (task.terminal() || !info.ParseFromString(task.task_info)
      || (task.group
          && !info.mutable_executor()->ParseFromString(task.group->executor)))
    return false;
  auto names = network_names(info.has_executor() ? info.executor().container()
                                                 : info.container());
  return std::ranges::count(names, cluster_network_name) > 0
         || !named_addresses(task, cluster_network_name).empty();
}

/// Null if the agent has none.
const task_record* first_network_task(const agent_record& agent) {
  for (const auto* task : agent.tasks)
    if (is_on_cluster_network(*task))
      return task;
  return nullptr;
}

/// This cause precedes all others: names and policies depend on the client.
void blame_missing_client(const identity& client, Connection& answer) {
  answer.clear_probed_from();
  answer.set_not_probed("the client has no task on the cluster network");
  answer.set_problem(
    "No task of " + client.name
    + " runs on the cluster network. Check the client's full id and --tenant, "
      "that it has `network: cluster`, and that it is running.");
}

/// The verdict if nothing is wrong with the client, the name and the policy.
std::string probe_problem(const Connection& found) {
  if (!found.has_not_probed() && !found.has_probe_error())
    return {};
  if (found.probe_code() == codes::lookup_failed)
    return "The client cannot look the name up. Let its machine's firewall "
           "accept port 653 from the network's range, and run `agora doctor`.";
  if (found.service().ready() == 0)
    return "No instance is ready; see `agora explain app "
           + found.service().name() + "`.";
  if (found.has_not_probed())
    return "The policy allows it, but no connection was tried.";
  return "The connection fails. Check that the server listens on this port, on "
         "all addresses, and run `agora doctor`.";
}

std::string with_verdict(Connection answer) {
  if (answer.problem().empty())
    answer.set_problem(probe_problem(answer));
  return answer.SerializeAsString();
}

cluster::NetworkSettings
merged_settings(cluster::NetworkSettings made,
                const cluster::NetworkSettings& given) {
  if (!given.mesos_dns().empty())
    made.clear_mesos_dns();
  made.MergeFrom(given);
  if (made.mesos_dns_size() == 1 && made.mesos_dns(0).empty())
    made.clear_mesos_dns();
  // Stored, so that no later default moves a running network.
  made.set_range(std::string{made.range()});
  made.set_agent_prefix(made.agent_prefix());
  made.set_port(made.port());
  return made;
}

} // namespace

status
network_handler::check_change(const cluster::NetworkChanged& change) const {
  const auto& table = context_.state.network();
  if (auto bad = table.check(change))
    return bad;
  auto starts_encryption
    = change.settings().encrypt() && settings_ && !settings_->encrypt();
  std::string obstacle;
  context_.state.for_each_agent([&](const agent_record& agent) {
    const auto* node = table.find_node(agent.id.text());
    const auto* task
      = table.is_reset_by(change) ? first_network_task(agent) : nullptr;
    if (task != nullptr)
      obstacle
        = "task " + quoted_excerpt(*task->id)
          + " is on the cluster network; stop all such tasks before you "
          + (change.disable() ? "disable it" : "change its range or prefix");
    else if (!table.settings() && nodes_.has_own_network(agent.id))
      obstacle = "the agent on " + agent.hostname
                 + " has a CNI network called `cluster`; rename that one first";
    else if (starts_encryption && node != nullptr && node->public_key().empty())
      obstacle = "the agent on " + agent.hostname
                 + " has no WireGuard key, so its tasks would be cut off; "
                   "install wireguard-tools there, or remove a dead agent with "
                   "`agora gone`";
    return obstacle.empty();
  });
  return obstacle.empty() ? status{} : fail(errc::conflict, obstacle);
}

status network_handler::set_network(const operator_call& call) {
  Configure asked;
  if (!asked.ParseFromString(call.request.set_network())
      || !asked.settings().unknown_fields().empty()
      || asked.disable() == asked.has_settings())
    return malformed_network_request();
  if (has_settings_in_flight_)
    return fail(errc::conflict,
                "another change of the network is in flight; try again");
  const auto& old = context_.state.network().settings();
  if (asked.disable() && !old) {
    call.answer().mutable_done();
    return {};
  }
  cluster::Entry entry;
  auto& change = *entry.mutable_network_changed();
  if (asked.disable())
    change.set_disable(true);
  else
    *change.mutable_settings() = merged_settings(
      old.value_or(cluster::NetworkSettings{}), asked.settings());
  if (auto bad = check_change(change))
    return bad;
  has_settings_in_flight_ = true;
  context_.out.propose(std::move(entry), call.why());
  return {};
}

status network_handler::get_network(const operator_call& call) {
  Query query;
  if (!query.ParseFromString(call.request.get_network()))
    return malformed_network_request();
  if (!parts_)
    return leader_is_starting();
  flush();
  const network_viewer viewer{context_, parts_->directory, parts_->planner,
                              nodes_, context_.principal_of(call.session)};
  call.answer().set_network(viewer.overview(query).SerializeAsString());
  return {};
}

agent_id network_handler::prober_of(const identity& client) const {
  const auto& hosts = parts_->feed.agents_with(exactly(client));
  const auto& directory = parts_->directory;
  // An agent also lists a client whose task has yet to start.
  if (directory.find(client) != nullptr)
    for (const auto& task : directory.tasks_of(client))
      if (const auto& one = *directory.find(task);
          one.address != 0 && hosts.contains(one.agent)
          && parts_->feed.find(one.agent) != nullptr)
        return one.agent;
  for (const auto& agent : hosts)
    if (parts_->feed.find(agent) != nullptr)
      return agent;
  return {};
}

status network_handler::explain_connection(const operator_call& call) {
  constexpr size_t host_bytes_limit = 254;
  Probe probe;
  if (!probe.ParseFromString(call.request.explain_connection()))
    return malformed_network_request();
  auto who = context_.principal_of(call.session);
  if (probe.from().tenant().empty())
    probe.mutable_from()->set_tenant(scope_of(who));
  auto client = identity_of(probe.from());
  if (auto denied = authorize(who, permission::view, client.tenant)) {
    context_.audit_refusal(call.session, "explain_connection",
                           quoted_excerpt(client.tenant), denied);
    return denied;
  }
  if (!is_service_name(client.name)
      || !is_token(probe.host(), "._-", host_bytes_limit) || probe.port() == 0
      || probe.port() > UINT16_MAX)
    return fail(
      errc::invalid_argument,
      "a connection needs an app or job such as /shop/web, and HOST:PORT");
  if (!is_known_tenant(context_.state, client.tenant))
    return fail(errc::not_found,
                "no tenant has the role " + quoted_excerpt(client.tenant));
  if (!settings_)
    return parts_ ? fail(errc::conflict, cluster_network_off_reason)
                  : leader_is_starting();
  flush();
  auto host = ascii_lower(
    probe.host().substr(0, probe.host().find_last_not_of('.') + 1));
  auto agent = prober_of(client);
  const network_viewer viewer{context_, parts_->directory, parts_->planner,
                              nodes_, who};
  auto answer = viewer.explain(client, host, probe.port(), agent);
  auto address = parse_ipv4(answer.address()).value_or(0);
  if (agent.empty())
    blame_missing_client(client, answer);
  else if (address == 0)
    answer.set_not_probed("the host has no address on the cluster network");
  else if (!answer.is_allowed()
           && !address_plan{*settings_}.range().contains(address))
    answer.set_not_probed(
      "for this client, the address is outside of the cluster network");
  else if (authorize(who, permission::operate, client.tenant))
    answer.set_not_probed("a probe needs the permission operate");
  else if (probes_.size() >= open_probes_limit)
    answer.set_not_probed("too many probes are in flight; try again");
  if (answer.has_not_probed()) {
    call.answer().set_network(with_verdict(std::move(answer)));
    return {};
  }
  // A refused client lacks the name, so its lookup could find an outside host.
  auto needs_lookup = answer.is_allowed() && host != answer.address();
  probe.set_host(needs_lookup ? host : answer.address());
  probe.set_address(address);
  probe.set_id(++last_probe_);
  Update update;
  (*update.add_probes() = probe).DiscardUnknownFields();
  sender_.send(agent, std::move(update));
  answer.set_probed_from(context_.state.find_agent(agent)->hostname);
  probes_[last_probe_] = {call.why(),   agent,
                          client,       context_.now + agent_answer_timeout,
                          needs_lookup, std::move(answer)};
  return {};
}

void network_handler::end_probe(uint64_t id, const ProbeResult* outcome) {
  constexpr size_t error_bytes_limit = 1024;
  auto open = std::move(probes_.extract(id).mapped());
  auto& answer = open.answer;
  if (outcome == nullptr) {
    answer.set_not_probed("the agent on " + answer.probed_from()
                          + " has not answered in time");
    answer.clear_probed_from();
  } else if (outcome->source() == 0) {
    blame_missing_client(open.client, answer);
  } else {
    answer.set_probed_from(ipv4_text(outcome->source()) + " on "
                           + answer.probed_from());
    if (!outcome->error().empty())
      answer.set_probe_error(outcome->error().substr(0, error_bytes_limit));
    else if (open.needs_lookup
             && ipv4_text(outcome->resolved()) != answer.address())
      answer.set_probe_error("the task does not resolve the name to "
                             + answer.address());
    if (outcome->error().empty() ? answer.has_probe_error()
                                 : outcome->code() == codes::lookup_failed)
      answer.set_probe_code(codes::lookup_failed);
  }
  context_.out.to_tool(open.request.session, open.request.request_id)
    .set_network(with_verdict(std::move(answer)));
}

} // namespace agora::network
