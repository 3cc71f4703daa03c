// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/allocator_actor.hpp"

#include "runtime/metrics/latencies.hpp"
#include "actors/allocator/allocation_limits.hpp"
#include "runtime/base/logfmt.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

namespace agora {

namespace {

using self_ptr = allocator_actor::stateful_pointer<allocator_state>;

/// Sends a tick for the next filter that ends, unless one arrives earlier.
void schedule_tick(self_ptr self) {
  auto& state = self->state;
  auto deadline = state.planner.next_deadline();
  if (!deadline)
    return;
  auto at
    = std::max(*deadline, state.last_tick + allocation_limits::tick_spacing);
  if (state.timer.arm(at))
    self->scheduled_send(self, at, caf::tick_atom::value);
}

/// The master takes so many in one turn: whoever subscribes to a large cluster
/// may get all of it.
constexpr size_t offers_at_once = 256;

void send_plan(self_ptr self, std::vector<planned_offer> offers) {
  auto master = caf::actor_cast<caf::strong_actor_ptr>(self->state.master);
  auto decisions = self->state.planner.take_decisions();
  if ((offers.empty() && !decisions) || !master)
    return;
  logfmt::debug("offers planned count={}", offers.size());
  auto to = caf::actor_cast<offer_sender_actor>(std::move(master));
  for (auto at = offers.begin(); at != offers.end();) {
    auto left = static_cast<size_t>(offers.end() - at);
    auto end = at + static_cast<std::ptrdiff_t>(std::min(left, offers_at_once));
    // A gang's offers must arrive together.
    while (end != offers.end() && !end->demand.empty()
           && end->demand == std::prev(end)->demand)
      ++end;
    self->send(to, planned_offers{{std::make_move_iterator(at),
                                   std::make_move_iterator(end)}});
    at = end;
  }
  if (decisions)
    self->send(to, planned_offers{{}, std::move(decisions)});
}

void plan(self_ptr self) {
  auto& state = self->state;
  auto began = self->clock().now();
  auto offers = state.planner.plan(began);
  record_latency(master_latency::allocation, self->clock().now() - began);
  send_plan(self, std::move(offers));
  schedule_tick(self);
}

} // namespace

allocator_actor::behavior_type allocator(self_ptr self,
                                         offer_sender_actor master) {
  self->state.master = caf::actor_cast<caf::actor_addr>(master);
  return {
    [self](const allocation_changes& batch) {
      auto now = self->clock().now();
      for (auto& change : batch.changes)
        self->state.planner.apply(change, now);
      plan(self);
    },
    [self](const explain_framework& request)
      -> caf::result<session::FrameworkExplanation> {
      return self->state.planner.explain(request.framework, self->clock().now(),
                                         request.role);
    },
    [self](const get_shares&) {
      return self->state.planner.shares();
    },
    [self](const preview_demand& request) {
      return demand_preview{std::make_shared<demand_decisions>(
        self->state.planner.preview(request.framework, *request.spec,
                                    self->clock().now()))};
    },
    [self](caf::tick_atom) {
      auto& state = self->state;
      state.last_tick = self->clock().now();
      state.timer.fired(state.last_tick);
      plan(self);
    },
  };
}

} // namespace agora
