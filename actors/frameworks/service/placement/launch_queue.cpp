// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/launch_queue.hpp"

#include "actors/frameworks/service/placement/constraint_matcher.hpp"
#include "actors/frameworks/service/placement/task_builder.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

#include <algorithm>
#include <list>

namespace agora::service {

namespace {

using namespace std::chrono_literals;

constexpr size_t unused_offers_kept = 32;
/// These bound the size of an ACCEPT, and the launches that wait for the log.
constexpr size_t accept_bytes = size_t{2} << 20;
constexpr size_t backlog_bytes = size_t{4} << 20;

struct open_offer {
  const v1::Offer* offer;
  offer_balance balance;
  std::vector<v1::Offer::Operation> launches = {};
  size_t bytes = 0;
};

/// One service during one round of offers.
struct contender {
  service_entry& service;
  const Spec& spec;
  launch_demand& demand;
  scalar_amounts needed;
  constraint_matcher constraints;
  size_t next_offer;
};

/// Places instances on one batch of offers.
class placement_round {
public:
  placement_round(service_context& context,
                  const v1::scheduler::Event::Offers& batch)
    : context_(context), backlog_(context.commits.bytes()) {
    for (const auto& offer : batch.offers())
      offers.push_back({&offer, offer_balance{offer}});
  }

  bool is_full() const {
    return backlog_ >= backlog_bytes;
  }

  /// @returns false if no offer fits.
  bool place_one(contender& who) {
    for (size_t tried = 0; tried < offers.size(); ++tried) {
      auto& open = offers[who.next_offer++ % offers.size()];
      if (open.bytes < accept_bytes
          && open.balance.missing(who.spec.app(), who.needed).none()
          && who.constraints.first_violated(*open.offer) < 0) {
        launch(who, open);
        return true;
      }
    }
    for (size_t i = 0; i < offers.size(); ++i)
      note_unused(who, offers[i], i < unused_offers_kept);
    return false;
  }

  std::vector<open_offer> offers;

private:
  void launch(contender& who, open_offer& on) {
    auto id = make_instance_id(who.service.id, context_.new_uuid());
    auto& placed = who.service.instances[id];
    auto& record = placed.record;
    record.set_agent_id(on.offer->agent_id().value());
    record.set_host(on.offer->hostname());
    record.set_version(who.spec.version());
    record.set_config(who.spec.config());
    record.set_staged_at(context_.now);
    for (auto port :
         on.balance.take(who.spec.app(), who.needed, context_.random))
      record.add_ports(port);
    who.constraints.place(*on.offer, record);
    auto bytes = on.launches.emplace_back(build_launch(who.spec, id, record))
                   .ByteSizeLong();
    on.bytes += bytes;
    backlog_ += bytes;
    context_.table.save_instance(id, placed);
    context_.changed.insert(who.service.id);
    --who.demand.count;
    ++who.demand.processed_offers;
    who.demand.last_used_at = context_.now;
  }

  void note_unused(contender& who, const open_offer& open,
                   bool in_detail) const {
    const auto& offer = *open.offer;
    auto reasons = open.balance.missing(who.spec.app(), who.needed);
    auto violated = who.constraints.first_violated(offer);
    reasons[static_cast<size_t>(shortage::constraint)] = violated >= 0;
    auto& demand = who.demand;
    ++demand.processed_offers;
    ++demand.unused_offers;
    for (size_t i = 0; i < reasons.size(); ++i)
      demand.declined.at(i) += reasons[i] ? 1 : 0;
    if (!in_detail || reasons.none())
      return;
    std::erase_if(demand.last_unused, [&](const unused_offer& earlier) {
      return earlier.agent_id == offer.agent_id().value();
    });
    if (demand.last_unused.size() == unused_offers_kept)
      demand.last_unused.pop_front();
    demand.last_unused.push_back({offer.id().value(), offer.agent_id().value(),
                                  offer.hostname(), reasons, violated,
                                  open.balance.scalars(), context_.now});
  }

  service_context& context_;
  size_t backlog_;
};

} // namespace

void launch_queue::set_demand(const std::string& id, const Spec* spec,
                              size_t count, bool delayed) {
  if (count == 0 || delayed)
    ready_.erase(id);
  if (count == 0) {
    demands_.erase(id);
    return;
  }
  auto& demand = demands_[id];
  if (demand.config != spec->config()) {
    demand = {};
    demand.config = spec->config();
    demand.since = context_.now;
  }
  // Offers that were declined before may be wanted now.
  if (!delayed && (ready_.insert(id).second || count > demand.count))
    revive_ = true;
  demand.count = count;
}

void launch_queue::take_offers(const v1::scheduler::Event::Offers& offers) {
  placement_round round{context_, offers};
  std::list<contender> again;
  auto take_turn = [&](contender& who) {
    if (!round.place_one(who))
      return false;
    // An agent that GROUP_BY ruled out may be the right one now.
    revive_ |= who.demand.count > 0 && !who.spec.app().constraints().empty();
    if (who.demand.count == 0)
      ready_.erase(who.service.id);
    return who.demand.count > 0;
  };
  for (auto turns = ready_.size(); turns > 0 && !round.is_full(); --turns) {
    auto next = ready_.upper_bound(last_served_);
    last_served_ = next != ready_.end() ? *next : *ready_.begin();
    auto& service = *context_.table.find(last_served_);
    const auto& spec = *context_.table.effective_spec(service);
    contender who{service,
                  spec,
                  demands_.at(service.id),
                  scalars_of(spec),
                  {spec, service.instances, context_.now},
                  next_offer_++};
    if (take_turn(who))
      again.push_back(std::move(who));
  }
  while (!again.empty() && !round.is_full())
    again.remove_if([&](contender& who) {
      return !round.is_full() && !take_turn(who);
    });
  std::vector<v1::OfferID> unused;
  for (auto& open : round.offers) {
    if (open.launches.empty())
      unused.push_back(open.offer->id());
    else
      context_.commits.call(
        calls::accept({open.offer->id()}, std::move(open.launches), 0ms));
  }
  if (!unused.empty())
    calls_.push_back(calls::decline(unused, round.is_full() ? 100ms : 5'000ms));
}

void launch_queue::resubscribed() {
  suppressed_ = false;
  revive_ = true;
}

std::vector<v1::scheduler::Call> launch_queue::take_calls() {
  auto wanted = !ready_.empty();
  if (wanted && (revive_ || suppressed_))
    calls_.push_back(calls::revive());
  else if (!wanted && !suppressed_)
    calls_.insert(calls_.begin(), calls::suppress());
  suppressed_ = !wanted;
  revive_ = false;
  return std::exchange(calls_, {});
}

} // namespace agora::service
