// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/announcements/agent_announcements.hpp"
#include "actors/master/announcements/agent_features.hpp"
#include "actors/master/offers/offer_desk.hpp"
#include "actors/master/state/list_page.hpp"
#include "runtime/resources/lent_room.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/validation/framework_roles.hpp"

#include <algorithm>

namespace agora {

// How offer_desk turns the allocator's plans into offers.

namespace {

constexpr int offers_per_event = 32;

/// What Mesos' offers have besides.
void add_mesos_fields(const master_context& context, const agent_record& agent,
                      v1::Offer& offer) {
  if (const auto* machine = context.state.schedule().find(agent.hostname))
    *offer.mutable_unavailability() = machine->unavailability();
  if (auto port = context.agents.of(agent.id).http_port; port != 0) {
    auto& url = *offer.mutable_url();
    url.set_scheme("http");
    url.set_path("/slave(1)");
    url.mutable_address()->set_hostname(agent.hostname);
    url.mutable_address()->set_ip(agent.hostname);
    url.mutable_address()->set_port(static_cast<int32_t>(port));
  }
}

v1::Offer to_wire(const outstanding_offer& offer, const agent_record& agent,
                  const framework_record& framework) {
  auto refines = is_capable(
    framework.info, v1::FrameworkInfo::Capability::RESERVATION_REFINEMENT);
  v1::Offer wire;
  wire.mutable_id()->set_value(offer.id.text());
  wire.mutable_framework_id()->set_value(offer.framework.text());
  wire.mutable_agent_id()->set_value(offer.agent.text());
  auto info = agent.info();
  wire.set_hostname(agent.hostname);
  wire.mutable_attributes()->Swap(info.mutable_attributes());
  *wire.mutable_resources() = resources_to_wire(
    offer.amount, {.allocation_role = offer.role, .with_star_role = !refines});
  if (offer.borrowed)
    unmark_lent(*wire.mutable_resources());
  wire.mutable_allocation_info()->set_role(offer.role);
  if (info.has_domain())
    *wire.mutable_domain() = info.domain();
  for (auto& [key, executor] : agent.executors)
    if (key.framework == offer.framework)
      wire.add_executor_ids()->set_value(key.executor.text());
  return wire;
}

/// Moves the plan's ids and amount into an offer without an id or times.
outstanding_offer offer_from(planned_offer& plan) {
  return {offer_id{},
          std::move(plan.framework),
          std::move(plan.role),
          std::move(plan.agent),
          std::move(plan.amount),
          {},
          {},
          plan.borrowed,
          plan.borrowed && plan.demand.empty()};
}

void add_terms(const planned_offer& plan, bool is_mesos, v1::Offer& offer) {
  if (plan.borrowed && (!is_mesos || !plan.demand.empty()))
    offer.set_borrowed(true);
  if (!plan.demand.empty()) {
    offer.set_demand(plan.demand);
    offer.set_demand_tasks(plan.demand_tasks);
  } else if (plan.borrowed) {
    for (auto& resource : *offer.mutable_resources())
      resource.mutable_revocable();
  }
}

/// An agent that went away while the plan was in flight was withdrawn from the
/// allocator with all that was on offer of it, also if it is back.
bool is_void_plan(const master_context& context, const planned_offer& plan) {
  return !context.agents.attached(plan.agent)
         || context.agents.attachment_of(plan.agent) != plan.attachment;
}

bool is_sendable(const master_context& context, const planned_offer& plan) {
  const auto* agent = context.state.find_agent(plan.agent);
  if (is_void_plan(context, plan) || agent == nullptr
      || is_withheld(context, *agent) || plan.barrier != context.barrier)
    return false;
  if (plan.demand.empty())
    return true;
  const auto* wanted = context.demands.find(plan.framework, plan.demand);
  return wanted != nullptr && (!plan.borrowed || wanted->demand.preemptible());
}

} // namespace

void offer_desk::send_offers(planned_offers planned) {
  auto end = planned.offers.end();
  for (auto next = planned.offers.begin(); next != end;) {
    auto first = next++;
    if (const auto* wanted
        = context_.demands.find(first->framework, first->demand);
        wanted != nullptr && wanted->demand.all_or_none())
      while (next != end && next->framework == first->framework
             && next->demand == first->demand)
        ++next;
    send_together({first, next});
  }
}

void offer_desk::send_together(std::span<planned_offer> plans) {
  auto framework = plans.front().framework;
  auto session = context_.frameworks.session_of(framework);
  auto is_full = session && context_.is_full(*session);
  if (is_full && paused_.insert(framework).second)
    context_.out.allocate(framework_paused{framework});
  auto sends = session && !is_full
               && std::ranges::all_of(plans, [this](const auto& plan) {
                    return is_sendable(context_, plan);
                  });
  auto pause = sends ? deferral_of(plans.front()) : std::nullopt;
  for (auto& plan : plans)
    if (sends && !pause)
      send_offer(*session, plan, &plan != plans.data());
    else if (!is_void_plan(context_, plan))
      give_back(offer_from(plan), pause);
}

std::optional<std::chrono::nanoseconds>
offer_desk::deferral_of(const planned_offer& plan) {
  // The filter ends as soon as more of the agent is free.
  if (plan.demand.empty()
      && is_capable(context_.state.find_framework(plan.framework)->info,
                    v1::FrameworkInfo::Capability::PORT_HISTORY)
      && context_.freed_ports.defers(*context_.state.find_agent(plan.agent),
                                     plan.amount, context_.now))
    return freed_port_table::deferral_limit;
  return std::nullopt;
}

void offer_desk::send_offer(session_number session, planned_offer& plan,
                            bool joins_previous) {
  using capability = v1::FrameworkInfo::Capability;
  auto timeout = context_.settings.offer_timeout;
  const auto& agent = *context_.state.find_agent(plan.agent);
  const auto& framework = *context_.state.find_framework(plan.framework);
  auto made = offer_from(plan);
  made.offered = context_.now;
  made.deadline = timeout.count() > 0 ? context_.now + timeout
                                      : offer_book::time_point::max();
  const auto& offer = context_.offers.add(std::move(made));
  auto is_mesos = is_mesos_compatible(framework.info);
  // Mesos' schedulers choose among the offers of one event, and so do those
  // that spread tasks over fault domains.
  auto compares
    = is_mesos || is_capable(framework.info, capability::REGION_AWARE);
  auto& events = context_.out.schedulers[session];
  if (!joins_previous
      && (!compares || events.empty() || !events.back().has_offers()
          || events.back().offers().offers_size() >= offers_per_event))
    context_.out.to_scheduler(session, v1::scheduler::Event::OFFERS);
  auto& wire = *events.back().mutable_offers()->add_offers()
    = to_wire(offer, agent, framework);
  add_terms(plan, is_mesos, wire);
  if (compares)
    add_mesos_fields(context_, agent, wire);
  if (is_capable(framework.info, capability::AGENT_FEATURES))
    *wire.mutable_features()
      = features_of(context_, offer.agent, framework.info, offer.role);
  if (is_capable(framework.info, capability::PORT_HISTORY))
    context_.freed_ports.describe(offer.agent, offer.amount, wire);
  context_.sending[session].add(wire.ByteSizeLong());
  ++context_.frameworks.tallies[offer.framework].offers_sent;
}

status offer_desk::list_offers(const operator_call& call) {
  const auto& query = call.request.get_offers();
  auto& out = *call.answer().mutable_offers();
  list_page page{out, query.page(), query.page().after(), context_.settings};
  auto wall_ns = [this](offer_book::time_point at) {
    return to_nanoseconds(context_.wall)
           + std::chrono::nanoseconds{at - context_.now}.count();
  };
  const auto& offers = context_.offers.offers();
  for (auto at = offers.upper_bound(offer_id{query.page().after()});
       at != offers.end() && !page.is_full(); ++at) {
    auto& [id, offer] = *at;
    auto& one = *out.add_offers();
    one.set_offered_ns(wall_ns(offer.offered));
    if (offer.deadline != offer_book::time_point::max())
      one.set_expires_ns(wall_ns(offer.deadline));
    auto& wire = *one.mutable_offer();
    wire.mutable_id()->set_value(id.text());
    wire.mutable_framework_id()->set_value(offer.framework.text());
    wire.mutable_agent_id()->set_value(offer.agent.text());
    if (auto* agent = context_.state.find_agent(offer.agent))
      wire.set_hostname(agent->hostname);
    wire.mutable_allocation_info()->set_role(offer.role);
    *wire.mutable_resources() = resources_to_wire(offer.amount);
    if (offer.borrowed)
      wire.set_borrowed(true);
    page.added(id.text(), one);
  }
  return {};
}

} // namespace agora
