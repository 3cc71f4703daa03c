// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/offers/launch_terms.hpp"
#include "actors/master/offers/offer_desk.hpp"
#include "runtime/base/utf8.hpp"
#include "storage/cluster/format/record_codec.hpp"

namespace agora {

// How offer_desk launches a gang: as one accept for each agent, in one entry.

result<std::map<agent_id, accept_plan>>
offer_desk::plan_gang(const call_origin& from,
                      v1::scheduler::Call::Accept& call,
                      const std::vector<outstanding_offer>& offers) {
  std::map<agent_id, std::vector<outstanding_offer>> by_agent;
  std::map<agent_id, std::string> hosts;
  for (const auto& offer : offers) {
    by_agent[offer.agent].push_back(offer);
    hosts[offer.agent] = context_.state.find_agent(offer.agent)->hostname;
  }
  // No offer's id is used twice, by any leader.
  if (auto bad = prepare_gang(call, offers.front().id.text(), hosts))
    return bad;
  std::map<agent_id, accept_plan> plans;
  size_t bytes = 0;
  for (const auto& [agent, own] : by_agent) {
    auto request = request_for(from, own);
    request.is_gang = true;
    auto& operation = request.operations.emplace_back();
    operation.set_type(v1::Offer::Operation::LAUNCH);
    for (const auto& task : call.operations(0).launch().task_infos())
      if (task.agent_id().value() == agent.text())
        *operation.mutable_launch()->add_task_infos() = task;
    const auto& plan = plans[agent] = plan_accept(
      context_.state, context_.overlay.pending(own.front().framework, agent),
      std::move(request));
    for (const auto& [target, reason] : plan.denied)
      context_.audit_refusal(from.session, "accept", target, reason);
    if (!plan.refused.empty())
      return fail(errc::invalid_argument,
                  "task "
                    + std::string{cut_text(plan.refused.front().task.value(),
                                           object_id_bytes)}
                    + " of the gang: " + plan.refused.front().text);
    for (const auto& part : plan.parts)
      bytes += part.entry.ByteSizeLong();
    if (bytes > entry_bytes_limit)
      return fail(errc::too_large,
                  "the tasks of a gang have at most 4 MiB together");
  }
  return plans;
}

void offer_desk::accept_gang(const call_origin& from,
                             v1::scheduler::Call::Accept& call,
                             const std::vector<outstanding_offer>& offers) {
  const auto& first = offers.front();
  auto refuse = refusal_of(&call.filters(), context_.settings.default_refuse);
  auto plans = plan_gang(from, call, offers);
  if (!plans) {
    refuse_all(first.framework, call, v1::TaskStatus::REASON_TASK_GROUP_INVALID,
               plans.error());
    for (const auto& offer : offers)
      give_back(offer, refuse);
    return;
  }
  for (const auto& offer : offers)
    end_loan(offer);
  if (!call.filters().has_refuse_seconds()
      || call.filters().refuse_seconds() == 0)
    refuse.reset();
  cluster::Entry entry;
  proposed_gang why;
  for (auto& [agent, plan] : *plans) {
    if (!plan.remainder.empty())
      context_.out.allocate(offered_returned{
        first.framework, first.role, agent, std::move(plan.remainder), refuse});
    for (auto& part : plan.parts) {
      context_.overlay.add(part.entry, part.context.amount, {});
      *entry.mutable_gang_accepted()->add_parts() = std::move(part.entry);
      why.parts.push_back(std::move(part.context));
    }
  }
  context_.out.propose(std::move(entry), std::move(why));
}

void offer_desk::gang_applied(const applied_entry& applied,
                              const cluster::GangAccepted& entry,
                              proposed_gang why) {
  std::map<agent_id, applied_entry> by_agent;
  for (const auto& task : applied.started)
    by_agent[task.agent].started.push_back(task);
  for (const auto& change : applied.acquired)
    by_agent[change.agent].acquired.push_back(change);
  for (int i = 0; i < entry.parts_size(); ++i) {
    auto& own = by_agent[why.parts[i].agent];
    own.rejected = applied.rejected;
    launch_applied(own, entry.parts(i), std::move(why.parts[i]));
    launches_.release_calls(entry.parts(i));
  }
}

} // namespace agora
