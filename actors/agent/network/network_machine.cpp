// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/network_machine.hpp"

#include "runtime/contract/release.hpp"
#include "runtime/network/network_changes.hpp"
#include "runtime/network/network_encryption.hpp"

#include <algorithm>
#include <utility>

namespace agora::network {

namespace {

constexpr subnet loopback_range{0x7f000000, 8};

bool is_same(const std::optional<cluster::NetworkSettings>& known,
             const cluster::NetworkSettings& other) {
  return known && known->SerializeAsString() == other.SerializeAsString();
}

} // namespace

network_machine::network_machine(network_view stored) {
  inputs_.view = std::move(stored);
  std::set<identity> all;
  for (const auto& entry : inputs_.view.services())
    all.insert(entry.first);
  ping_planner_.follow(inputs_.view, all);
}

std::optional<Update> network_machine::receive(Update update) {
  // Tasks of which the cluster knows nothing keep their network.
  if (update.is_disabled()
      && (!inputs_.view.settings() || !inputs_.members.empty()))
    return std::nullopt;
  if (!session_)
    session_ = leader_session{};
  if (update.has_settings())
    session_->reported_state.clear();
  auto& parts = session_->snapshot;
  if (update.begins_snapshot())
    parts.emplace();
  if (parts) {
    if (update.has_settings())
      parts->clear_settings();
    parts->MergeFrom(update);
    if (!update.ends_snapshot())
      return std::nullopt;
    update = *std::exchange(parts, std::nullopt);
    session_->has_nodes = true;
  }
  inputs_.view.complete(update);
  if (update.has_settings())
    delay_host_traffic(update);
  if (update.has_settings()
      && !is_same(inputs_.view.settings(), update.settings()))
    facts_.reset();
  auto changed = inputs_.view.apply(update);
  auto uses_other_peers = ping_planner_.follow(inputs_.view, changed);
  changed_.merge(changed);
  // Most updates have only services, and must not cost a walk of all nodes.
  if (!update.nodes().empty() || update.has_settings() || update.has_agent_id()
      || update.ends_snapshot() || update.is_disabled())
    find_peers();
  else if (uses_other_peers)
    choose_pinged();
  ++revision_;
  session_->received = update.sequence();
  for (const auto& who : update.served())
    if (auto found = clients_.find(identity_of(who)); found != clients_.end())
      found->second.served = revision_;
  draining_.insert(update.draining().begin(), update.draining().end());
  if (update.is_disabled()) {
    clients_.clear();
    disconnect();
  }
  return update;
}

/// A network of release 0.24 may encrypt through a tunnel that has never
/// worked, because no task has used it. The balancers' traffic must not follow
/// it there. The leader repeats its settings once this agent is ready.
void network_machine::delay_host_traffic(Update& update) {
  const auto& view = inputs_.view;
  delays_hosts_ = update.tunnels_hosts() && !view.tunnels_hosts()
                  && view.settings() && view.settings()->encrypt()
                  && !has_reached_peers();
  if (delays_hosts_)
    update.clear_tunnels_hosts();
}

bool network_machine::has_reached_peers() const {
  return facts_
         && std::ranges::all_of(inputs_.peers, [this](const peer_node& peer) {
              return handshakes_.contains(peer.public_key);
            });
}

void network_machine::disconnect() {
  session_.reset();
  draining_.clear();
}

void network_machine::find_peers() {
  inputs_.peers.clear();
  pinged_ = {};
  const auto* own = inputs_.view.own_node();
  if (own == nullptr || !facts_)
    return;
  awaits_encryption_
    = awaits_encryption(*inputs_.view.settings(), inputs_.view.nodes());
  const address_plan plan{*inputs_.view.settings()};
  for (const auto& [id, node] : inputs_.view.nodes())
    if (&node != own && node.address() != facts_->address
        && !loopback_range.contains(node.address()))
      inputs_.peers.push_back(
        {id, plan.subnet_of(node.subnet()), node.address(), node.public_key()});
  choose_pinged();
}

void network_machine::choose_pinged() {
  if (const auto* own = inputs_.view.own_node())
    pinged_ = ping_planner_.plan(inputs_.peers, own->subnet());
}

Report::State network_machine::state() const {
  constexpr int peer_problems_limit = 32;
  Report::State made;
  auto& condition = *made.mutable_condition();
  condition.set_problem(problem());
  condition.set_addresses_used(static_cast<uint32_t>(inputs_.members.size()));
  auto own_layout = layout();
  if (own_layout)
    condition.set_mtu(own_layout->mtu());
  if (own_layout && own_layout->tries_wireguard)
    condition.set_is_ready_to_encrypt(has_reached_peers());
  for (const auto& one : peer_problems_)
    if (condition.peers_size() < peer_problems_limit)
      *condition.add_peers() = one;
  if (facts_->obstacle.empty() || own_layout) {
    auto& node = *made.mutable_node();
    node.set_address(facts_->address);
    if (!facts_->public_key.empty())
      node.set_public_key(facts_->public_key);
    if (const auto* own = inputs_.view.own_node())
      node.set_subnet(own->subnet());
  }
  static_assert(this_release == 25, "only 0.24 reads these two: delete them");
  condition.set_knows_primaries(true);
  made.set_takes_changes(true);
  // Later, each join would make all agents report.
  if (session_ && !session_->has_nodes)
    made.set_nodes_digest(nodes_digest(inputs_.view.nodes()));
  for (const auto& entry : clients_)
    *made.add_clients() = to_message(entry.first);
  return made;
}

std::optional<Report> network_machine::take_report(time_point now) {
  if (!session_ || !facts_)
    return std::nullopt;
  for (const auto& [address, member] : inputs_.members)
    expect(identity_of(member.identity()), now);
  // Only here, so that the leader learns of each client that must be served
  // again.
  std::erase_if(clients_, [&](const auto& entry) {
    return entry.second.listed_until < now;
  });
  auto report = std::exchange(session_->next, {});
  auto present = state();
  if (auto bytes = present.SerializeAsString();
      std::exchange(session_->reported_state, bytes) != bytes)
    *report.mutable_state() = std::move(present);
  if (report.ByteSizeLong() == 0)
    return std::nullopt;
  report.set_applied(session_->applied);
  return report;
}

void network_machine::expect(const identity& who, time_point now) {
  clients_[who].listed_until = now + client_linger;
}

void network_machine::add_member(const Member& member) {
  inputs_.members[member.address()] = member;
  added_[member.address()] = ++revision_;
}

bool network_machine::remove_member(const Member& member, time_point now) {
  auto found = inputs_.members.find(member.address());
  if (found == inputs_.members.end() || found->second.link() != member.link())
    return false;
  expect(identity_of(member.identity()), now);
  inputs_.members.erase(found);
  added_.erase(member.address());
  ++revision_;
  return true;
}

bool network_machine::is_admitted(const Member& member) const {
  auto found = clients_.find(identity_of(member.identity()));
  auto added = added_.find(member.address());
  return planner_ && found != clients_.end() && found->second.served
         && added != added_.end()
         && applied_ >= std::max(*found->second.served, added->second);
}

void network_machine::set_facts(machine_facts facts,
                                const cluster::NetworkSettings& settings) {
  if (!is_same(inputs_.view.settings(), settings) || facts_ == facts)
    return;
  facts_ = std::move(facts);
  find_peers();
  ++revision_;
}

bool network_machine::set_peer_problems(std::vector<PeerProblem> problems,
                                        std::set<ipv4> unheard) {
  auto is_as_reported = std::ranges::equal(
    problems, peer_problems_, [](const auto& one, const auto& other) {
      return one.kind() == other.kind() && one.agent_id() == other.agent_id();
    });
  peer_problems_ = std::move(problems);
  const auto& nodes = inputs_.view.nodes();
  auto silent = std::move(unheard);
  for (const auto& one : peer_problems_)
    if (auto node = nodes.find(one.agent_id());
        one.kind() == PeerProblem::SILENT && node != nodes.end())
      silent.insert(node->second.subnet());
  if (std::exchange(inputs_.silent, silent) == silent)
    return !is_as_reported;
  ++revision_;
  return true;
}

void network_machine::report_idle(ipv4 address) {
  if (draining_.erase(address) > 0)
    session_->next.add_idle(address);
}

void network_machine::report_probe(ProbeResult outcome) {
  if (session_)
    *session_->next.add_probes() = std::move(outcome);
}

std::optional<node_layout> network_machine::layout() const {
  const auto* own = inputs_.view.own_node();
  // Rules for a range that overlaps a route would cut the machine off. But
  // tasks that run already must not lose theirs, nor peers the tunnel by which
  // they reach this machine.
  auto is_needed = !inputs_.members.empty()
                   || (inputs_.view.tunnels_hosts() && !inputs_.peers.empty());
  if (own == nullptr || !facts_ || facts_->address == 0
      || (!facts_->obstacle.empty() && !is_needed))
    return std::nullopt;
  const auto& settings = *inputs_.view.settings();
  const address_plan plan{settings};
  node_layout made{
    plan.range(),    plan.virtual_range(), plan.subnet_of(own->subnet()),
    settings.port(), settings.encrypt(),   !inputs_.peers.empty(),
    *facts_};
  made.machine.obstacle.clear();
  made.tunnels_hosts = made.encrypts && inputs_.view.tunnels_hosts();
  made.tries_wireguard
    = (awaits_encryption_ || delays_hosts_) && !facts_->public_key.empty();
  return made;
}

std::string network_machine::problem() const {
  const auto& settings = inputs_.view.settings();
  if (!settings || !facts_)
    return {};
  if (!facts_->obstacle.empty())
    return facts_->obstacle;
  if (!inputs_.peers.empty() && loopback_range.contains(facts_->address))
    return "other machines cannot reach its address "
           + ipv4_text(facts_->address) + ": set --network-address";
  if (auto limit = address_plan{*settings}.addresses_limit();
      kernel_problem_.empty() && inputs_.members.size() >= limit)
    return fmt::format("its subnet is exhausted: all {} addresses are in use",
                       limit);
  return kernel_problem_;
}

kernel_plan network_machine::plan() {
  kernel_plan made{layout(), inputs_.peers, {}, revision_, pinged_};
  if (inputs_.members.empty() && inputs_.peers.empty())
    made.layout.reset();
  if (std::exchange(planned_layout_, made.layout) != made.layout)
    planner_.reset();
  if (made.layout && !planner_)
    planner_.emplace(*made.layout);
  if (auto changed = std::exchange(changed_, {}); planner_)
    made.rules = planner_->plan(inputs_, std::move(changed));
  if (session_)
    session_->planned = session_->received;
  return made;
}

void network_machine::applied(const kernel_plan& done, std::string problem) {
  kernel_problem_ = std::move(problem);
  if (!kernel_problem_.empty())
    return forget_kernel();
  applied_ = done.revision;
  if (session_ && session_->applied != session_->planned) {
    session_->applied = session_->planned;
    session_->next.set_applied(session_->applied);
  }
}

void network_machine::forget_kernel() {
  planner_.reset();
  applied_ = 0;
}

} // namespace agora::network
