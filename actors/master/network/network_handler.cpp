// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/network/network_handler.hpp"

#include "actors/master/network/encryption_rules.hpp"
#include "actors/master/network/network_validator.hpp"
#include "actors/master/offers/offer_desk.hpp"

namespace agora::network {

network_handler::network_handler(master_context& context, offer_desk& offers)
  : context_(context), nodes_(context, offers) {
  offers.check_path = [this](const auto&... asked) {
    return parts_ ? parts_->directory.check_path(asked...)
                  : fail(errc::conflict, "the leader has yet to read its log");
  };
}

void network_handler::attached(const agent_id& agent) {
  nodes_.attached(agent);
  machines_.unsubscribe(agent);
  machines_.agents_changed();
  parts_->feed.forget(agent);
  const auto& state = context_.state;
  const auto& support = context_.agents.of(agent).isolation;
  // The agent may have been away when the network was disabled. But a restored
  // backup may be older than a network on which tasks run.
  if (context_.open_sessions.contains(*context_.agents.session_of(agent))
      && (settings_
          || (support && support->has_mode()
              && !state.is_restore_unconfirmed())))
    sender_.send(agent, sender_.settings());
}

void network_handler::take_report(const agent_id& agent,
                                  const std::string& bytes) {
  Report report;
  if (!report.ParseFromString(bytes))
    return;
  if (report.wants_machines())
    return machines_.subscribe(agent);
  if (!settings_)
    return;
  has_work_ = true;
  if (report.has_state()) {
    auto& state = *report.mutable_state();
    screen_agent_state(state, address_plan{*settings_}.range());
    nodes_.take(agent, state.condition());
    must_review_encryption_ |= state.condition().is_ready_to_encrypt();
    // It has put off Update.tunnels_hosts until now.
    if (settings_->encrypt() && state.condition().is_ready_to_encrypt())
      sender_.send(agent, sender_.settings());
    if (state.has_node()) {
      state.mutable_node()->set_agent_id(agent.text());
      parts_->planner.want_node(state.node());
    }
  }
  parts_->feed.take(agent, report);
  parts_->drains.take_idle(agent, report);
  for (const auto& outcome : report.probes())
    if (auto open = probes_.find(outcome.id());
        open != probes_.end() && open->second.agent == agent)
      end_probe(outcome.id(), &outcome);
}

void network_handler::applied(const applied_entry& what,
                              const cluster::Entry& entry) {
  if (!parts_) {
    parts_.emplace(context_, sender_);
    settings_ = context_.state.network().settings();
    masters_ = context_.master_addresses;
    sender_.set_tunnels_hosts(can_tunnel_hosts(context_.state));
    has_work_ = true;
  }
  must_review_encryption_ |= what.attached || what.agent_changed
                             || entry.network_changed().nodes_size() > 0;
  if (entry.has_network_changed()) {
    const auto& change = entry.network_changed();
    has_work_ = true;
    if (!change.nodes().empty() || !change.numbers().empty())
      has_plan_in_flight_ = false;
    if (change.has_settings() || change.disable())
      settings_applied();
    else if (!what.rejected)
      change_applied(change);
  }
  if (what.rejected)
    return;
  if (settings_)
    parts_->planner.applied(what, entry);
  parts_->directory.applied(what, entry);
  if (what.subscribed && entry.has_framework_subscribed())
    parts_->drains.subscribed(what.subscribed->framework);
  if (const auto& change = what.agent_changed) {
    machines_.agents_changed();
    if (!context_.agents.attached(change->agent))
      parts_->feed.forget(change->agent);
    if (change->what == agent_change::kind::gone) {
      nodes_.forget(change->agent);
      machines_.unsubscribe(change->agent);
      parts_->feed.node_changed(change->agent.text());
    }
  }
  if (what.agent_changed || what.ended || entry.has_restore_confirmed()
      || parts_->directory.has_changes())
    has_work_ = true;
  // Agents have kept what the backup lacked. A new snapshot ends that.
  if (entry.has_restore_confirmed())
    parts_->feed.repeat_snapshots();
}

void network_handler::settings_applied() {
  has_settings_in_flight_ = false;
  auto old = std::exchange(settings_, context_.state.network().settings());
  if (!old || !settings_ || old->range() != settings_->range()
      || old->agent_prefix() != settings_->agent_prefix()) {
    parts_.emplace(context_, sender_);
    if (old && settings_) {
      Update reset;
      reset.set_is_disabled(true);
      tell_all(reset);
    }
    nodes_.review_all();
  }
  sender_.set_tunnels_hosts(can_tunnel_hosts(context_.state));
  tell_all(sender_.settings());
}

void network_handler::change_applied(const cluster::NetworkChanged& change) {
  for (const auto& node : change.nodes()) {
    parts_->feed.node_changed(node.agent_id());
    nodes_.review(agent_id{node.agent_id()});
  }
  // The agents without a subnet now lack the feature for another reason.
  if (!change.nodes().empty()
      && context_.state.network().nodes().size()
           == address_plan{*settings_}.subnets_limit())
    nodes_.review_all();
  for (const auto& item : change.numbers())
    if (item.name().empty())
      parts_->feed.tenant_changed(item.tenant());
}

void network_handler::tell_all(const Update& update) {
  masters_ = context_.master_addresses;
  context_.state.for_each_agent([&](const agent_record& agent) {
    if (context_.agents.attached(agent.id)) {
      sender_.send(agent.id, update);
      nodes_.await_report(agent.id);
    }
    return true;
  });
}

void network_handler::propose_addresses() {
  if (!settings_ || has_plan_in_flight_ || has_settings_in_flight_)
    return;
  cluster::Entry entry;
  *entry.mutable_network_changed() = parts_->planner.plan();
  has_plan_in_flight_ = entry.network_changed().ByteSizeLong() > 0;
  if (has_plan_in_flight_)
    context_.out.propose(std::move(entry));
}

void network_handler::review_encryption() {
  if (!settings_ || has_settings_in_flight_
      || !std::exchange(must_review_encryption_, false))
    return;
  if (sender_.set_tunnels_hosts(can_tunnel_hosts(context_.state)))
    tell_all(sender_.settings());
  if (auto delaying = agents_delaying_encryption(context_, nodes_);
      !delaying || !delaying->empty())
    return;
  cluster::Entry entry;
  auto& settings = *entry.mutable_network_changed()->mutable_settings();
  settings = *settings_;
  settings.set_encrypt(true);
  has_settings_in_flight_ = true;
  context_.out.propose(std::move(entry));
}

void network_handler::flush() {
  machines_.flush();
  if (settings_ && masters_ != context_.master_addresses)
    tell_all(sender_.settings());
  if (!has_work_)
    return;
  propose_addresses();
  review_encryption();
  for (const auto& [name, concerned] : parts_->directory.publish())
    parts_->feed.service_changed(name, concerned);
  auto is_held_back = parts_->feed.flush();
  parts_->drains.review(parts_->directory.take_changed_tasks());
  has_work_ = nodes_.flush() || is_held_back;
}

void network_handler::tick() {
  while (!probes_.empty() && probes_.begin()->second.deadline <= context_.now)
    end_probe(probes_.begin()->first, nullptr);
  if (auto next = next_deadline(); next && *next <= context_.now)
    has_work_ = true;
}

std::optional<std::chrono::steady_clock::time_point>
network_handler::next_deadline() const {
  auto next = parts_ ? parts_->drains.next_deadline() : std::nullopt;
  if (auto report = nodes_.next_deadline();
      report && (!next || *report < *next))
    next = report;
  if (!probes_.empty() && (!next || probes_.begin()->second.deadline < *next))
    next = probes_.begin()->second.deadline;
  return next;
}

std::map<std::string, size_t>
network_handler::metrics(const cluster_state& state,
                         const network_handler* leader) {
  const auto& table = state.network();
  auto limit
    = table.settings() ? address_plan{*table.settings()}.subnets_limit() : 0;
  auto is_active = leader != nullptr && leader->settings_;
  size_t impaired = 0;
  if (is_active)
    state.for_each_agent([&](const agent_record& agent) {
      if (leader->context_.agents.attached(agent.id)
          && !leader->nodes_.condition_of(agent.id).problem().empty())
        ++impaired;
      return true;
    });
  return {{"network_services",
           is_active ? leader->parts_->directory.services().size() : 0},
          {"network_instances",
           is_active ? leader->parts_->directory.instances().size() : 0},
          {"network_subnets_used", table.nodes().size()},
          {"network_subnets_free", limit - table.nodes().size()},
          {"network_agents_impaired", impaired}};
}

} // namespace agora::network
